//! Builds the pages of runs from their data, and keeps the latest ones in memory.

use std::collections::{HashMap, VecDeque};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::SystemTime;
use std::{fs, io};

use glomer_engine::internal::Workloads;
use glomer_test::internal::stored::folder;
use glomer_test::internal::stored::summary::RunSummary;
use tempfile::TempDir;

use crate::command::stored::page::PageOf;
use crate::command::stored::{StoredRun, page_cache};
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
        if let Some(Ok(content)) = page_cache::find(dir).map(|copy| self.cached(dir, &copy, file)) {
            return Ok(content.into());
        }
        let source = Source::new(dir, file == compare::FILE)?;
        let built = || self.built.lock().unwrap_or_else(PoisonError::into_inner);
        let of_page = |page: &BuiltPage| {
            let found = page.files.get(Path::new(file)).cloned();
            found.ok_or_else(|| {
                io::Error::new(
                    io::ErrorKind::NotFound,
                    "the page of the run has no such file",
                )
            })
        };
        if let Some(page) = built().iter().find(|page| page.source == source) {
            return of_page(page);
        }
        let (folder, _) = self.build(dir, source.is_comparison)?;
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

    /// Returns a file from `cached`, the folder with a copy of the page of the run in `dir`.
    fn cached(&self, dir: &Path, cached: &Path, file: &str) -> io::Result<Vec<u8>> {
        let content = folder::read(cached, file)?.ok_or(io::ErrorKind::NotFound)?;
        if file != "index.html" {
            return Ok(content.into_bytes());
        }
        // Related runs may be newer than the copy.
        let folder = TempDir::with_prefix("glomer-")?;
        let page = folder.path().join(file);
        folder::write(&page, &content)?;
        let changes = RunSummary::read(dir).case.unwrap_or_default().what_if;
        self.page_of(dir, &folder).link_related(&changes)?;
        fs::read(page)
    }

    fn page_of<'p>(&'p self, dir: &'p Path, folder: &'p TempDir) -> PageOf<'p> {
        PageOf {
            dir,
            into: folder.path(),
            to_run: dir,
            workloads: self.workloads,
        }
    }

    /// Writes the page of the run in `dir` to a temporary folder, perhaps with the page that compares the
    /// run with its original.
    ///
    /// # Errors
    /// If the run cannot be read, or the page cannot be written.
    pub(super) fn build(
        &self,
        dir: &Path,
        with_comparison: bool,
    ) -> io::Result<(TempDir, StoredRun)> {
        let _building = self.building.lock().unwrap_or_else(PoisonError::into_inner);
        let folder = TempDir::with_prefix("glomer-")?;
        let page = self.page_of(dir, &folder);
        let run = page.write(None)?;
        if with_comparison {
            page.write_comparison(&run)?
        } else {
            page.link_related(&run.report.case.what_if)?
        }
        Ok((folder, run))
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
