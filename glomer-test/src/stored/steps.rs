//! `steps.txt` and `steps.jsonl.gz`: all steps of a failed run, one on each line, for people and for programs.

use std::fs::File;
use std::io::{self, BufRead, BufReader, BufWriter, ErrorKind, Read, Write};
use std::path::Path;

use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use glomer_engine::internal::version;

use super::folder;
use crate::explanation::turns::Turn;
use crate::printable::printable;

/// Name of the file for people.
pub const TEXT: &str = "steps.txt";
/// Name of the file for programs.
pub const DATA: &str = "steps.jsonl.gz";
/// Version of its format, which the first line states.
const VERSION: u64 = 1;
/// Maximum size of its lines, in bytes. A replay sees much less.
const MAX_BYTES: u64 = 512 << 20;

/// Writes both files to `dir`, if there are steps.
pub(super) fn write(dir: &Path, steps: &[Turn]) -> io::Result<()> {
    if steps.is_empty() {
        return Ok(());
    }
    folder::write_with(&dir.join(TEXT), |file| {
        steps
            .iter()
            .try_for_each(|step| writeln!(file, "{}", printable(&step.line())))
    })?;
    folder::write_with(&dir.join(DATA), |file| {
        let mut out = BufWriter::new(GzEncoder::new(file, Compression::fast()));
        writeln!(out, r#"{{"version":{VERSION}}}"#)?;
        for step in steps {
            serde_json::to_writer(&mut out, step)?;
            writeln!(out)?;
        }
        out.into_inner()?.try_finish()
    })
}

/// Reads the steps of the run in `dir`. A run without the file has none.
///
/// # Errors
/// If the file is damaged or of a newer version. The error names the file. Only damage has the kind `InvalidData`.
pub fn read(dir: &Path) -> io::Result<Vec<Turn>> {
    if !folder::has_file(dir, DATA)? {
        return Ok(Vec::new());
    }
    let path = dir.join(DATA);
    File::open(&path)
        .and_then(read_lines)
        .map_err(folder::with_path(&path))
}

fn read_lines(file: File) -> io::Result<Vec<Turn>> {
    let mut steps = Vec::new();
    let lines = BufReader::new(GzDecoder::new(file).take(MAX_BYTES)).lines();
    for (line, number) in lines.zip(1..) {
        let damaged = || {
            let text = format!("line {number}: the file is truncated or damaged");
            io::Error::new(ErrorKind::InvalidData, text)
        };
        let line = line.map_err(|_| damaged())?;
        if number > 1 {
            steps.push(serde_json::from_str(&line).map_err(|_| damaged())?);
        } else if let Err(error) = version::check(&line, VERSION) {
            return Err(if error.is_data() {
                io::Error::other(error)
            } else {
                damaged()
            });
        }
    }
    Ok(steps)
}

/// Returns the line of a failure that names the steps of the run in `dir`, if it has any.
pub fn pointer(dir: &Path) -> Option<String> {
    let file = dir.join(TEXT);
    file.exists()
        .then(|| format!("All steps: {}", file.display()))
}
