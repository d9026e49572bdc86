//! `glomer serve`: shows the results of runs in a browser.
//!
//! The store may have runs of other people. So the server builds each page from the data of its run, and
//! sends a stored file only as text.

mod guard;
mod http;
mod list;
mod pages;
mod rerun;
mod responses;

use std::fs::File;
use std::io;
use std::net::{Ipv4Addr, TcpListener};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use glomer_engine::internal::Workloads;
use glomer_test::internal::stored::folder::with_path;
use glomer_test::internal::stored::summary::RunSummary;
use hyper::{Method, StatusCode};
use maud::html;
use percent_encoding::percent_decode_str;

use self::guard::Guard;
use self::http::{Body, Request, Response};
use self::pages::Pages;
use self::rerun::{Rerun, WHAT_IF, WhatIfForm};
use self::responses::{failed, html_page, redirect, refused};
use crate::command::explain::EXPLAINED;
use crate::command::stored::{self, live};
use crate::drivers::terminal::print;
use crate::report::address;
use crate::report::compare::{self, ComparedRun};
use crate::report::links::{self, Links};

/// The options of `glomer serve`.
#[derive(Clone, Debug, clap::Args)]
pub struct Args {
    /// Address on which to listen; 0.0.0.0 for all, as in a container. The connection is not encrypted
    #[arg(short, long, value_name = "HOST", default_value = "127.0.0.1")]
    pub bind: String,

    /// Port; 0 for any free port
    #[arg(short, long, value_name = "NUM", default_value_t = 8080)]
    pub port: u16,

    /// Directory with the stored runs
    #[arg(long, value_name = "DIR", default_value = "store")]
    pub store: PathBuf,

    /// Host name to accept besides localhost, such as that of a reverse proxy. May be
    /// repeated
    #[arg(long, value_name = "NAME")]
    pub host: Vec<String>,
}

/// Serves the store until the process is killed.
///
/// # Errors
/// If the store does not exist, or the port is in use.
pub fn run(args: &Args, workloads: &Workloads) -> io::Result<ExitCode> {
    let store = args.store.canonicalize().map_err(|error| {
        let store = args.store.display();
        io::Error::new(
            error.kind(),
            format!("--store {store}: {error}; `glomer test` creates the directory"),
        )
    })?;
    let listener = TcpListener::bind((&*args.bind, args.port)).map_err(|error| {
        io::Error::other(match error.kind() {
            io::ErrorKind::AddrInUse | io::ErrorKind::PermissionDenied => {
                format!(
                    "--port {}: {error}; --port 0 selects a free port",
                    args.port
                )
            }
            _ => format!(
                "--bind {}: {error}; give an address of this machine, without a port",
                args.bind
            ),
        })
    })?;
    let mut address = listener.local_addr()?;
    if address.ip().is_unspecified() {
        address.set_ip(Ipv4Addr::LOCALHOST.into());
    }
    let names = args.host.iter().chain([&args.bind]).cloned().collect();
    let site = Site {
        store,
        workloads,
        guard: Guard::new(names, address.port())?,
        pages: Pages::new(workloads),
    };
    let query = site.guard.query();
    print(&format!("http://{address}/?{query} shows the runs"))?;
    http::serve(&listener, &|request| {
        // A panic on one run must not stop the server from serving the others.
        catch_unwind(AssertUnwindSafe(|| site.respond(request))).unwrap_or_else(|_| {
            let error = io::Error::other("a bug in Glomer; see the output of the server");
            failed(&error)
        })
    });
    Ok(ExitCode::SUCCESS)
}

/// The data for all responses.
struct Site<'a> {
    store: PathBuf,
    workloads: &'a Workloads,
    guard: Guard,
    pages: Pages<'a>,
}

impl Site<'_> {
    fn respond(&self, request: &Request) -> Response {
        if let Err(why) = self.guard.check_host(request) {
            return refused(&why);
        }
        if let Err(why) = self.guard.check_secret(request) {
            return refused(why);
        }
        let path = percent_decode_str(request.uri().path()).decode_utf8_lossy();
        let response = match *request.method() {
            Method::GET | Method::HEAD => {
                self.get(&path, request.uri().query().unwrap_or_default())
            }
            Method::POST if request.uri() == WHAT_IF => self.rerun(request),
            _ => return responses::wrong_method(),
        };
        let mut response = response.unwrap_or_else(|error| failed(&error));
        self.guard.set_cookie(&mut response);
        response
    }

    /// Returns the response for a decoded path: a page of the server, or a file of the store.
    fn get(&self, path: &str, query: &str) -> io::Result<Response> {
        match path {
            "/" => return Ok(html_page(list::page(&self.store, query)?)),
            "/compare" => return self.compared(query),
            // Browsers request an icon on their own.
            "/favicon.ico" => return Ok(responses::empty(StatusCode::NO_CONTENT)),
            _ => {}
        }
        if let Some((dir, links::FILE)) = path.rsplit_once('/') {
            let links = self
                .in_store(dir)
                .map_or(Links::default(), |dir| stored::page::links(&dir));
            let script = links.served(self.guard.token());
            return Ok(responses::built(Some("js"), script.into_bytes().into()));
        }
        if let Some(response) = self.live(path)? {
            return Ok(response);
        }
        let extension = Path::new(path).extension().and_then(|ext| ext.to_str());
        if let Some("html" | "js" | "svg") = extension {
            return self.built(path);
        }
        let file = self.in_store(path)?;
        if file.is_dir() {
            return Ok(redirect(
                StatusCode::FOUND,
                &format!("{}/index.html", path.trim_end_matches('/')),
            ));
        }
        if !file.is_file() {
            return Err(io::Error::other(format!("{path}: not a regular file")));
        }
        let file = File::open(&file)?;
        let len = file.metadata()?.len();
        Ok(responses::file(extension, Body::new(file, len)))
    }

    /// Returns the path of a file in the store.
    ///
    /// # Errors
    /// If the file does not exist, or is not in the store.
    fn in_store(&self, path: &str) -> io::Result<PathBuf> {
        let path = path.trim_start_matches('/');
        match self.store.join(path).canonicalize() {
            Ok(file) if file.starts_with(&self.store) => Ok(file),
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                Err(with_path(Path::new(path))(error))
            }
            _ => {
                let store = self.store.display();
                let text =
                    format!("The store {store} does not have {path}. It may have been deleted.");
                Err(io::Error::new(io::ErrorKind::NotFound, text))
            }
        }
    }

    /// Returns the directory of the run to which the path of a file belongs, and the rest of the path.
    fn run_of<'p>(&self, path: &'p str) -> io::Result<(PathBuf, &'p str)> {
        let mut ends = path.rmatch_indices('/').take(3).map(|(end, _)| end);
        let found = ends.find_map(|end| {
            let dir = self.in_store(&path[..end]).ok()?;
            // The folder of `glomer explain` has links to the files of its run.
            let is_run = stored::is_run(&dir) && !dir.ends_with(EXPLAINED);
            is_run.then(|| (dir, &path[end + 1..]))
        });
        if let Some(found) = found {
            return Ok(found);
        }

        // The whole run may be gone.
        self.in_store(path.rsplit_once('/').unwrap_or_default().0)?;
        let text = format!(
            "No run has the file {path}. The server builds pages from the data of runs, and shows no stored ones."
        );
        Err(io::Error::new(io::ErrorKind::NotFound, text))
    }

    /// Returns the response with a page of a run, or with a file that the page loads.
    fn built(&self, path: &str) -> io::Result<Response> {
        let (dir, file) = self.run_of(path)?;
        if let Some(rest) = file.strip_prefix(&format!("{EXPLAINED}/")) {
            let run = &path[..path.len() - file.len()];
            return Ok(redirect(StatusCode::FOUND, &format!("{run}{rest}")));
        }
        let content = self.pages.file(&dir, file)?;
        Ok(match file.rsplit('.').next() {
            Some("html") => html_page(content),
            extension => responses::built(extension, content),
        })
    }

    /// Returns the response for the page of a run that has not ended, or that has just ended.
    fn live(&self, path: &str) -> io::Result<Option<Response>> {
        let Some(run) = path.strip_suffix("/index.html") else {
            return Ok(None);
        };
        let (run, is_live) = match run.rsplit_once('/') {
            Some((run, live::LIVE)) => (run, true),
            _ => (run, false),
        };
        let Ok(dir) = self.in_store(run) else {
            return Ok(None);
        };
        if !live::is_running(&dir) {
            // The final page is beside the folder of the live one.
            return Ok(is_live.then(|| redirect(StatusCode::FOUND, &format!("{run}/index.html"))));
        }
        let live = format!("{run}/{}", live::LIVE);
        if live::watch(&dir)? && !is_live {
            return Ok(Some(redirect(
                StatusCode::FOUND,
                &format!("{live}/index.html"),
            )));
        }
        // While new data replaces the last, there is none.
        let page = self
            .in_store(&live)
            .and_then(|dir| self.pages.file(&dir, "index.html"));
        let page = page.unwrap_or_else(|_| {
            let main = html! {
                p { "Waiting for the messages of the run. This page shows them as soon as it can." }
                p { a href="/" { "Back to the list" } }
            };
            responses::document("Running", &main).into_bytes().into()
        });
        Ok(Some(responses::reloading_page(page)))
    }

    /// Returns the page that compares the two runs whose paths are in the query.
    fn compared(&self, query: &str) -> io::Result<Response> {
        let chosen = form_urlencoded::parse(query.as_bytes());
        let chosen: Vec<String> = chosen
            .filter(|(name, _)| name == "run")
            .map(|(_, path)| path.into_owned())
            .collect();
        let [left, right] = &chosen[..] else {
            let text = format!("Select two runs to compare, not {}.", chosen.len());
            return Err(io::Error::new(io::ErrorKind::InvalidInput, text));
        };
        let side = |path: &str| {
            let dir = self.in_store(path)?;
            let time = dir.file_name().and_then(|name| name.to_str());
            let name = list::name(time.unwrap_or_default(), RunSummary::read(&dir).seed);
            // The page loads scripts from this address, so it must not come from the query.
            let folder = self.path_of(&dir)?;
            let (logs, run) = self.pages.load(&dir)?;
            io::Result::Ok((logs, run, name, address(&folder)))
        };
        let sides = [side(left)?, side(right)?];
        let inputs = sides.each_ref().map(|(_, run, ..)| run.page_input());
        let sides = [0, 1].map(|index| {
            let (logs, _, name, address) = &sides[index];
            ComparedRun {
                input: &inputs[index],
                dir: logs.path(),
                name,
                address,
            }
        });
        Ok(html_page(compare::page("Two runs side by side", sides)?))
    }

    /// Returns the path under which the server has a directory of the store, with a slash at its end.
    fn path_of(&self, dir: &Path) -> io::Result<String> {
        let within = dir.strip_prefix(&self.store).map_err(io::Error::other)?;
        Ok(Path::new("/").join(within).join("").display().to_string())
    }

    /// Replays a run with a change to one message, if a page of this server asks for it. Redirects
    /// to the page that compares the two runs.
    fn rerun(&self, request: &Request) -> io::Result<Response> {
        let form = WhatIfForm::parse(request.body());
        if let Err(why) = self.guard.check_origin(request, &form.token) {
            return Ok(refused(why));
        }
        let (dir, _) = self.run_of(&percent_decode_str(&form.run).decode_utf8_lossy())?;
        Ok(
            match rerun::run(&self.store, &dir, self.workloads, &form)? {
                Rerun::Stored(dir) => redirect(
                    StatusCode::SEE_OTHER,
                    &(self.path_of(&dir)? + compare::FILE),
                ),
                Rerun::Question(page) => html_page(page),
            },
        )
    }
}
