//! Prints and stores each run: a single one, or a series in real time.

use std::io;

use glomer_test::internal::case::NEIGHBOURS;
use glomer_test::internal::inquiry::Detail;
use glomer_test::internal::judge::Ending;
use glomer_test::internal::report::blocks::Blocks;
use glomer_test::internal::report::summary::Summary;
use glomer_test::internal::search::{Event, Investigation, Seeds};

use super::job::Job;
use super::output::show;
use super::saving::Saver;
use super::seeds::while_wanted;
use crate::command::options::Selection;
use crate::command::terminal::brief::{print_closing, print_denial, print_verdict};
use crate::command::terminal::layout::{print, print_error, print_error_blocks};
use crate::drivers::NodeKind;

pub(super) fn run(job: &Job<'_>, selection: &Selection, seeds: &Seeds) -> io::Result<Ending> {
    let mut search = job.search(
        Summary::allowing_unreached(&selection.allow_unreached),
        selection.until_failure,
    );
    search.detail = Detail::States;
    let mut series = Series {
        saver: Saver::new(job),
        is_alone: !selection.is_series(),
        // A search draws settings that its seed alone does not reproduce, and remote nodes keep the
        // data of a run.
        prints_command: selection.is_series()
            || selection.seed.is_some()
            || matches!(job.nodes, NodeKind::Remote(_))
            || job.case.schedule.is_some(),
    };
    search.run(
        while_wanted(seeds),
        &|index| job.input(seeds.at(index)),
        &mut |event| series.follow(event),
    )?;
    let summary = search.summary();
    if selection.is_series() {
        print_error(&summary);
        if let (_, Some(shortfall)) = summary.verdict() {
            print_error(&shortfall.sentence("search"));
        }
        if let (Ending::Valid, Some(warning)) = (summary.ending(), summary.unreached_cases()) {
            print_error(&format!("Warning: {warning}"));
        }
    }
    if summary.total() > 1 && summary.ending() == Ending::Valid {
        print_error(&summary.evidence());
    }
    let is_single_replay =
        job.schedule_file.is_some() && !selection.is_series() && job.case.what_if.is_empty();
    if is_single_replay && job.case.is_virtual() && summary.ending() == Ending::Valid {
        print_error(&format!(
            "One replay may pass with the bug still there. To try its variants, add --runs {NEIGHBOURS}{}.",
            before_arguments(job)
        ));
    }
    if let Some(note) = summary.untested_syncs() {
        print_error(&note);
    }
    Ok(summary.ending())
}

/// Says where a further option belongs, if the end of the command goes to the nodes.
fn before_arguments(job: &Job<'_>) -> &'static str {
    if job.case.args.is_empty() {
        return "";
    }
    " before the arguments of the nodes"
}

struct Series<'a> {
    saver: Saver<'a>,
    is_alone: bool,
    /// Whether each run ends with the whole command that reproduces it, and not only with its seed.
    prints_command: bool,
}

impl Series<'_> {
    fn follow(&mut self, mut event: Event<'_>) -> io::Result<()> {
        if let Event::Judged(run) = &event {
            self.print_results(run)?;
        }
        self.saver.follow(&mut event)?;
        if let Event::Investigated(run) = &event {
            self.print_end(run)?;
        }
        Ok(())
    }

    fn print_results(&mut self, run: &Investigation) -> io::Result<()> {
        let Job {
            output, progress, ..
        } = self.saver.job;
        progress.clear();
        show(output, run.index, &run.report, progress)?;
        // A failure closes after shrinking, since the smallest run has the better explanation.
        self.saver.is_explained = !output.json && run.report.ending() == Ending::Valid;
        if self.is_alone {
            print_denial(&run.report);
        }
        if self.saver.is_explained {
            let ending = if self.is_alone {
                run.report.ending_alone()
            } else {
                Ending::Valid
            };
            print_verdict(ending, run.report.results.caveat.as_deref())?;
        }
        Ok(())
    }

    fn print_end(&self, run: &Investigation) -> io::Result<()> {
        let Saver { job, dir, .. } = &self.saver;
        let report = &run.report;
        if job.output.json {
            return Ok(());
        }
        if let Some(difference) = &self.saver.difference {
            job.progress.print_always(difference);
        }
        if run.index == 0 && job.may_speak_another_workload(report) {
            job.advise_on_workload()?;
        }
        if let Some(failure) = &self.saver.failure {
            if report.ending() == Ending::Broken {
                print_error_blocks(failure);
            } else {
                print(failure.clone())?;
            }
            return print_closing(report);
        }

        let repeat = if self.prints_command {
            Blocks::command("\nTo repeat the whole run:", job.command(report, dir))
        } else {
            let before = before_arguments(job);
            format!(". To repeat the run, add --seed {}{before}", report.seed).into()
        };
        let page = dir.join("index.html");
        print_error_blocks(&repeat.after(&format!("Full report: {}", page.display())));
        if let Some(delivery) = report.results.delivery {
            print_error(&format!("Delivery was {delivery}."));
        }
        Ok(())
    }
}
