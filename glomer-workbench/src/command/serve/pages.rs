//! Builds the pages of runs from their data, and keeps the latest ones in memory.

use std::collections::{HashMap, VecDeque};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::SystemTime;
use std::{fs, io};

use glomer_engine::internal::Workloads;
use glomer_test::internal::stored::folder::{self, NODE_LOGS};
use tempfile::TempDir;

use crate::command::stored::page::PageOf;
use crate::command::stored::{StoredRun, load, page_cache};
use crate::report::compare;

/// Size of the files in memory, in bytes, above which the oldest page is dropped.
const MAX_BYTES: usize = 512 << 20;

pub(super) struct Pages<'a> {
    workloads: &'a Workloads,
    built: Mutex<VecDeque<BuiltPage>>,
    /// A build holds a whole run in memory, so only one runs at a time.
    building: Mutex<()>,
}

/// A page with the scripts and pictures beside it, by their relative paths.
struct BuiltPage {
    source: Source,
    files: HashMap<PathBuf, Arc<[u8]>>,
}

/// Everything that a page depends on.
#[derive(PartialEq)]
struct Source {
    dir: PathBuf,
    is_comparison: bool,
    /// The name, the size and the time of the last change of each file in `dir`.
    files: Vec<(OsString, u64, SystemTime)>,
}

impl<'a> Pages<'a> {
    pub(super) fn new(workloads: &'a Workloads) -> Pages<'a> {
        Pages {
            workloads,
            built: Mutex::default(),
            building: Mutex::default(),
        }
    }

    /// Returns a page of the run in `dir`, or a script or a picture beside it.
    ///
    /// # Errors
    /// If the run cannot be read, or its pages have no such file.
    pub(super) fn file(&self, dir: &Path, file: &str) -> io::Result<Arc<[u8]>> {
        // The cache may drop a page at any time.
        if let Some(Ok(Some(content))) = page_cache::find(dir).map(|copy| folder::read(&copy, file))
        {
            return Ok(content.into_bytes().into());
        }
        let source = Source::new(dir, file == compare::FILE)?;
        let built = || self.built.lock().unwrap_or_else(PoisonError::into_inner);
        let of_page = |page: &BuiltPage| {
            let found = page.files.get(Path::new(file)).cloned();
            found.ok_or_else(|| {
                io::Error::new(
                    io::ErrorKind::NotFound,
                    format!("The page of the run has no file {file}."),
                )
            })
        };
        if let Some(page) = built().iter().find(|page| page.source == source) {
            return of_page(page);
        }
        let folder = self.build(dir, source.is_comparison)?;
        let mut files = HashMap::new();
        for name in page_cache::page_files(folder.path())? {
            let content = fs::read(folder.path().join(&name))?;
            files.insert(name, content.into());
        }
        if source.is_comparison {
            files.retain(|name, _| name == Path::new(file));
        }
        let page = BuiltPage { source, files };
        let found = of_page(&page);
        let mut built = built();
        built.retain(|other| {
            (&other.source.dir, other.source.is_comparison)
                != (&page.source.dir, page.source.is_comparison)
        });
        built.push_back(page);
        let bytes = |pages: &VecDeque<BuiltPage>| -> usize {
            let files = pages.iter().flat_map(|page| page.files.values());
            files.map(|content| content.len()).sum()
        };
        while built.len() > 1 && bytes(&built) > MAX_BYTES {
            built.pop_front();
        }
        found
    }

    /// Reads the run in `dir`, and unpacks its logs into a temporary folder.
    ///
    /// # Errors
    /// If the run cannot be read.
    pub(super) fn load(&self, dir: &Path) -> io::Result<(TempDir, StoredRun)> {
        let _building = self.building.lock().unwrap_or_else(PoisonError::into_inner);
        let folder = TempDir::with_prefix("glomer-")?;
        let run = load(
            dir,
            None,
            self.workloads,
            Some(&folder.path().join(NODE_LOGS)),
        )?;
        Ok((folder, run))
    }

    /// Writes the page of the run in `dir` to a temporary folder, perhaps with the page that compares the
    /// run with its original.
    fn build(&self, dir: &Path, with_comparison: bool) -> io::Result<TempDir> {
        let _building = self.building.lock().unwrap_or_else(PoisonError::into_inner);
        let folder = TempDir::with_prefix("glomer-")?;
        let page = PageOf {
            dir,
            into: folder.path(),
            to_run: dir,
            workloads: self.workloads,
        };
        let run = page.write(None)?;
        if with_comparison {
            page.write_comparison(&run)?;
        }
        Ok(folder)
    }
}

impl Source {
    fn new(dir: &Path, is_comparison: bool) -> io::Result<Source> {
        let mut files = Vec::new();
        for entry in fs::read_dir(dir)? {
            let entry = entry?;
            let metadata = entry.metadata()?;
            files.push((entry.file_name(), metadata.len(), metadata.modified()?));
        }
        files.sort();
        Ok(Source {
            dir: dir.to_owned(),
            is_comparison,
            files,
        })
    }
}
