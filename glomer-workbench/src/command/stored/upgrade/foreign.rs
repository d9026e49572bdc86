//! Reads a run of Maelstrom or of another tool: a history, and perhaps messages and logs.

use std::path::Path;
use std::{fs, io};

use glomer_checkers::history::Reader;
use glomer_checkers::input::history_in;
use glomer_checkers_core::objects::{self, Expected, Object};
use glomer_checkers_core::verdict::Validity;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::journal::Journal;
use glomer_runtime::driver::NodeName;
use glomer_test::internal::case::Case;
use glomer_test::internal::judge::Trial;
use glomer_test::internal::log_files::LOG;
use glomer_test::internal::stored::folder::{self, NODE_LOGS, SCHEDULE};
use glomer_test::internal::stored::stand_in;
use glomer_test::internal::stored::summary::RunSummary;

use super::messages::{self, RecordedMessages};
use super::page;
use crate::command::check::checker::confirm_log;
use crate::command::stored::load::{Folder, Record, plan_of_history};
use crate::command::stored::results::StoredResults;
use crate::command::stored::settings::CheckOptions;
use crate::command::stored::{is_run, logs};

pub(super) fn record(folder: Folder<'_>, workload: Option<&str>) -> io::Result<Record> {
    let dir = folder.dir;
    let file = history_in(dir)
        .ok()
        .filter(|file| file.parent() == Some(dir));
    let file = file.ok_or_else(|| {
        let latest = dir.join("latest");
        let advice = if is_run(&latest) {
            format!("Its newest run is {}", latest.display())
        } else {
            "For a single file, use `glomer check FILE`".to_owned()
        };
        io::Error::other(format!(
            "{}: not the folder of a run, since it has neither {SCHEDULE} nor a history such as \
                 history.edn. {advice}",
            dir.display()
        ))
    })?;
    folder::has_file(dir, file.file_name().unwrap_or_default())?;
    let mut recording = Reader::new().open(&file)?;
    if recording.is_cut() {
        let text = "the history of this run is truncated: copy the whole file";
        return Err(folder::with_path(&file)(io::Error::other(text)));
    }
    // Only a custom log is checked a second time.
    let history = if recording.is_own_log() {
        recording.history.clone()
    } else {
        std::mem::take(&mut recording.history)
    };
    if history.0.is_empty() {
        let text = "the history has no entries, so the run cannot be checked";
        return Err(folder::with_path(&file)(io::Error::other(text)));
    }
    let stored = CheckOptions::from_dir(dir, &Case::default())?;
    let has_messages = folder::has_file(dir, messages::FILE)?;
    let parent = dir.canonicalize()?;
    let parent = parent.parent().and_then(|dir| dir.file_name()?.to_str());
    // The messages of a tool may be those of a workload that only resembles a known one.
    let guessed = if has_messages {
        None
    } else {
        objects::guess(&history).map(str::to_owned)
    };
    let name = workload
        .or(stored.workload.as_deref())
        .or(parent.filter(|name| folder.workloads.get(name).is_ok()))
        .or(guessed.as_deref());
    let name = name.ok_or_else(|| {
        io::Error::other(format!(
            "{}: name the workload of this run with -w",
            dir.display()
        ))
    })?;
    let mut workloads = folder.workloads.clone();
    if let (Err(_), Ok(object)) = (workloads.get(name), Object::named(name)) {
        let mut expected = Expected::default();
        if let Some(models) = &stored.consistency_models {
            expected.consistency_models.clone_from(models);
        }
        workloads.add(stand_in::workload(name, object.check(&history, &expected)));
    }
    workloads.get(name).map_err(io::Error::other)?;
    let RecordedMessages { mut journal, nodes } = if has_messages {
        messages::read(dir)?
    } else {
        RecordedMessages {
            journal: Journal::default(),
            nodes: nodes_with_logs(dir),
        }
    };
    if !has_messages && page::has_messages(dir) {
        journal = page::journal(dir)?;
    }
    let mut described = vec![("workload".to_owned(), name.to_owned())];
    if !nodes.is_empty() {
        described.push(("nodes".to_owned(), nodes.len().to_string()));
    }
    for [option, value] in stored.case().options().as_chunks().0 {
        described.push((option.trim_start_matches('-').to_owned(), value.clone()));
    }
    let mut run = Run {
        node_errors: logs::link(dir, folder.logs, &nodes)?,
        problem: super::maelstrom_crash(dir)?,
        doubts: Vec::from_iter(recording.caveat().map(str::to_owned)),
        ..Run::recorded(history, journal)
    };
    let summary = RunSummary {
        options: described,
        node_names: nodes,
        ..RunSummary::default()
    };
    let (case, mut plan) = plan_of_history(name, stored.case(), &summary, &workloads)?;
    super::add_causes(&mut run, &plan.faults, &plan.setting);
    let mut verdict = plan.workload.check(&plan.setting, &run.history);
    // Jepsen assigns its clients to the nodes in turn. That gives the reasons their names, but must not change the verdict.
    if let Some((node_count, concurrency)) = stored.cluster
        && node_count == summary.node_names.len()
        && verdict.validity() == Validity::False
    {
        let mut setting = plan.setting.clone();
        setting.concurrency = concurrency.total(node_count);
        let named = plan.workload.check(&setting, &run.history);
        if named.validity() == Validity::False {
            plan.setting = setting;
            verdict = named;
        }
    }
    run.verdict = Some(verdict);
    let warnings = recording
        .warnings
        .iter()
        .filter(|warning| !run.doubts.contains(warning));
    let mut results = StoredResults {
        warnings: warnings
            .map(|warning| format!("Warning: {warning}."))
            .collect(),
        ..StoredResults::default()
    };
    if stored.workload.is_none() {
        let trial = Trial::new(case.clone(), plan.clone(), run);
        let why = confirm_log(&file, &recording, name, trial.validity(), folder.workloads)?;
        // Only the reasons of the run cite its messages.
        results.why = if has_messages { None } else { why };
        run = trial.run;
    }
    Ok(Record {
        summary,
        case,
        plan,
        run,
        stored: results,
        of_test: Default::default(),
    })
}

/// Returns the names of the nodes that have a log, with `n10` after `n9`.
fn nodes_with_logs(dir: &Path) -> Vec<String> {
    let files = fs::read_dir(dir.join(NODE_LOGS))
        .into_iter()
        .flatten()
        .flatten();
    let names = files.filter_map(|file| {
        let name = file.file_name().into_string().ok()?;
        let name = name.strip_suffix(LOG)?.strip_suffix('.')?;
        NodeName::of_test(&[name]).is_ok().then(|| name.to_owned())
    });
    let mut names: Vec<String> = names.collect();
    names.sort_by(|one, other| (one.len(), one).cmp(&(other.len(), other)));
    names
}
