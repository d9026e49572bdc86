//! Prints and stores each run: a single one, or a series in real time.

use std::io;

use glomer_test::internal::case::NEIGHBOURS;
use glomer_test::internal::results::Ending;
use glomer_test::internal::search::summary::Summary;
use glomer_test::internal::search::{Observer, Step};

use super::job::Job;
use super::output::show;
use super::saving::Saver;
use super::seeds::Seeds;
use crate::command::options::Selection;
use crate::command::terminal::brief::Paint;
use crate::command::terminal::layout::print_error;
use crate::drivers::NodeKind;

pub(super) fn run(job: &Job<'_>, selection: &Selection, seeds: &Seeds) -> io::Result<Ending> {
    let search = job.search(
        Summary::allowing_unreached(&selection.allow_unreached),
        selection.until_failure,
    );
    let mut series = Series {
        saver: Saver::new(job),
        // A search draws settings that its seed alone does not reproduce, and remote nodes keep the
        // data of a run.
        prints_command: selection.is_series()
            || selection.seed.is_some()
            || matches!(job.nodes, NodeKind::Remote(_))
            || job.case.schedule.is_some(),
    };
    search.run(
        seeds.while_wanted(),
        &|index| job.input(seeds.at(index)),
        &mut series,
    )?;
    let summary = search.summary();
    if selection.is_series() {
        print_error(&summary);
        if let (_, Some(shortfall)) = summary.verdict() {
            print_error(&format!("The series fails because {shortfall}."));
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
    /// Whether each run ends with the whole command that reproduces it, and not only with its seed.
    prints_command: bool,
}

impl Observer for Series<'_> {
    fn expects_page(&self, _: u64) -> bool {
        true
    }

    fn ran(&mut self, step: &mut Step) -> io::Result<()> {
        let Job {
            output, progress, ..
        } = self.saver.job;
        progress.clear();
        show(output, step.place, &step.tested, progress)?;
        // A failure closes after shrinking, since the smallest run has the better explanation.
        self.saver.is_explained = !output.json && step.tested.ending() == Ending::Valid;
        if self.saver.is_explained {
            Paint::for_stdout().print_closing(&Summary::from_run(&step.tested))?;
        }
        self.saver.ran(step)
    }

    fn examined(&mut self, step: &mut Step) -> io::Result<()> {
        self.saver.examined(step)?;
        let Saver { job, dir, .. } = &self.saver;
        let tested = &step.tested;
        if job.output.json {
            return Ok(());
        }
        if let Some(difference) = &self.saver.difference {
            job.progress.print_always(difference);
        }
        if step.place == 0 && job.may_speak_another_workload(tested) {
            job.advise_on_workload()?;
        }
        if let Some(failure) = &self.saver.failure {
            let paint = Paint::for_stdout();
            if tested.ending() == Ending::Broken {
                print_error(failure);
            } else {
                paint.print_why(failure)?;
            }
            return paint.print_closing(&Summary::from_run(tested));
        }

        let repeat = if self.prints_command {
            format!("\nTo repeat the whole run:\n  {}", job.command(tested, dir))
        } else {
            format!(
                ". To repeat the run, add --seed {}{}",
                tested.seed,
                before_arguments(job)
            )
        };
        let report = dir.join("index.html");
        print_error(&format!("Full report: {}{repeat}", report.display()));
        if let Some(delivery) = tested.results.delivery {
            print_error(&format!("Delivery was {delivery}."));
        }
        Ok(())
    }

    fn stopped(&mut self, step: &Step) {
        self.saver.stopped(step);
    }
}
