//! Measures the cost of spreading a value for growing clusters and loads:
//! `cargo bench --manifest-path benches/Cargo.toml --bench spread`.
//!
//! Writes the table and the plot of `glomer-spread/DESIGN.md`. Time is virtual and the seed is
//! fixed, so the results are the same on every machine.

use std::error::Error;
use std::fmt::Write;
use std::path::Path;

use glomer_spread_support::cost::Cost;
use plotters::prelude::*;

const SIZES: [usize; 5] = [5, 25, 100, 1_000, 5_000];
/// New values per second, in the whole cluster.
const RATES: [f64; 5] = [1.0, 5.0, 50.0, 200.0, 1_000.0];

/// The first line of the table.
const HEADER: &str = "| nodes | values per second | messages per value | by the formula | \
                      bytes per value | median latency, in links | maximum |";

fn main() -> Result<(), Box<dyn Error>> {
    let mut costs = Vec::new();
    for nodes in SIZES {
        for rate in RATES {
            let cost = Cost::measure(nodes, rate);
            eprintln!("{}", cost.row());
            costs.push(cost);
        }
    }
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../glomer-spread");
    let page = folder.join("DESIGN.md");
    let text = std::fs::read_to_string(&page)?;
    std::fs::write(&page, with_table(&text, &table(&costs)?)?)?;
    std::fs::write(folder.join("spread-cost.svg"), plot(&costs)?)?;
    println!("{}", table(&costs)?);
    println!("written to {} and spread-cost.svg", page.display());
    Ok(())
}

/// Replaces the table of costs in a page.
fn with_table(page: &str, table: &str) -> Result<String, &'static str> {
    let start = page.find(HEADER).ok_or("the page has no table of costs")?;
    let length = page[start..].find("\n\n").ok_or("the table has no end")?;
    Ok([&page[..start], table.trim_end(), &page[start + length..]].concat())
}

fn table(costs: &[Cost]) -> Result<String, std::fmt::Error> {
    let mut table = format!("{HEADER}\n| ---: | ---: | ---: | ---: | ---: | ---: | ---: |\n");
    // The plot has the other combinations.
    for cost in costs
        .iter()
        .filter(|cost| cost.nodes == 25 || cost.rate == 50.0)
    {
        writeln!(table, "{}", cost.row())?;
    }
    Ok(table)
}

/// Plots the messages per value over the rate. Points are measurements, lines follow the formula.
fn plot(costs: &[Cost]) -> Result<String, Box<dyn Error>> {
    const INK: RGBColor = RGBColor(0x88, 0x8E, 0x99);
    const HUES: [RGBColor; SIZES.len()] = [
        RGBColor(0x2F, 0x81, 0xC9),
        RGBColor(0x0D, 0x94, 0x88),
        RGBColor(0xD9, 0x8A, 0x04),
        RGBColor(0xDB, 0x27, 0x77),
        RGBColor(0x8B, 0x5C, 0xF6),
    ];
    let style = ("sans-serif", 13).into_font().color(&INK);
    let mut svg = String::new();
    {
        let root = SVGBackend::with_string(&mut svg, (760, 420)).into_drawing_area();
        let mut chart = ChartBuilder::on(&root)
            .margin(12)
            .x_label_area_size(40)
            .y_label_area_size(60)
            .build_cartesian_2d(
                (0.9f64..1_100.0).log_scale(),
                (0.1f64..12_000.0).log_scale(),
            )?;
        chart
            .configure_mesh()
            .light_line_style(TRANSPARENT)
            .bold_line_style(INK.mix(0.25))
            .axis_style(INK)
            .label_style(style.clone())
            .x_desc("new values per second")
            .y_desc("messages between nodes per value")
            .x_label_formatter(&|x| x.to_string())
            .y_label_formatter(&|y| y.to_string())
            .draw()?;
        for (nodes, hue) in SIZES.into_iter().zip(HUES) {
            let rates = (0..=60).map(|step| 10f64.powf(f64::from(step) / 20.0));
            let line = rates.map(|rate| (rate, Cost::expected(nodes, rate)));
            chart
                .draw_series(LineSeries::new(line, hue))?
                .label(format!("{nodes} nodes"))
                .legend(move |(x, y)| Circle::new((x + 8, y), 4, hue.filled()));
            let points = costs.iter().filter(|cost| cost.nodes == nodes);
            chart.draw_series(
                points.map(|cost| Circle::new((cost.rate, cost.messages), 4, hue.filled())),
            )?;
        }
        chart
            .configure_series_labels()
            .label_font(style)
            .position(SeriesLabelPosition::UpperRight)
            .draw()?;
        root.present()?;
    }
    Ok(svg)
}
