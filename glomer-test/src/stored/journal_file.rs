//! Stores network events of a large run in a file.
//!
//! The file has no name, so that nothing remains of it after the command, however that ends.

use std::collections::HashMap;
use std::fs::{self, File};
use std::io::{self, BufReader, Read};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::Arc;

use glomer_engine::internal::engine::journal::{EventKind, NetEvent, StoredEvents};
use glomer_runtime::sim::Dropped;

/// Number of events between two seek points, from which a reader can start.
const STRIDE: usize = 4_096;
/// Size of an event without its body.
const HEAD: usize = 31;
const BUFFER: usize = 256 << 10;

/// A kind of event with its number in the file.
const KINDS: [EventKind; 6] = [
    EventKind::Send,
    EventKind::Recv,
    EventKind::Drop(Dropped::Loss),
    EventKind::Drop(Dropped::Partition),
    EventKind::Drop(Dropped::Down),
    EventKind::Drop(Dropped::Connection),
];

/// A file with network events, to which a run adds.
#[derive(Debug)]
pub struct JournalFile {
    file: File,
    /// Size of the file in bytes.
    pub bytes: u64,
    numbers: HashMap<Arc<str>, u32>,
    /// The names of senders and receivers, by their numbers in the file.
    names: Vec<Arc<str>>,
    /// The time and the byte offset of every [`STRIDE`]th event.
    seek_points: Vec<(i64, u64)>,
    count: usize,
    /// The time of the last event.
    last: Option<i64>,
}

impl JournalFile {
    /// Creates the file in this folder.
    pub fn create(folder: &Path) -> io::Result<JournalFile> {
        let path = folder.join("messages");
        let mut options = File::options();
        let options = options.read(true).write(true).create_new(true);
        let file = options.open(&path)?;
        fs::remove_file(&path)?;
        Ok(JournalFile {
            file,
            bytes: 0,
            numbers: HashMap::new(),
            names: Vec::new(),
            seek_points: Vec::new(),
            count: 0,
            last: None,
        })
    }

    /// Adds events, which are not older than the last one. After an error, the file has none of
    /// them.
    pub fn add(&mut self, events: &[NetEvent]) -> io::Result<()> {
        let mut bytes = Vec::new();
        let mut seek_points = Vec::new();
        for (index, event) in events.iter().enumerate() {
            if (self.count + index).is_multiple_of(STRIDE) {
                seek_points.push((event.time, self.bytes + bytes.len() as u64));
            }
            let kind = KINDS.iter().position(|kind| *kind == event.kind);
            let kind = u8::try_from(kind.unwrap_or_default()).unwrap_or_default();
            let length = u32::try_from(event.body.len()).map_err(io::Error::other)?;
            bytes.extend(event.time.to_le_bytes());
            bytes.extend(event.id.to_le_bytes());
            bytes.extend(self.number(&event.src).to_le_bytes());
            bytes.extend(self.number(&event.dest).to_le_bytes());
            bytes.extend(length.to_le_bytes());
            bytes.extend([kind, event.is_truncated.into(), event.is_late.into()]);
            bytes.extend(event.body.as_bytes());
        }
        self.file.write_all_at(&bytes, self.bytes)?;
        self.bytes += bytes.len() as u64;
        self.seek_points.append(&mut seek_points);
        self.count += events.len();
        self.last = events.last().map(|event| event.time).or(self.last);
        Ok(())
    }

    fn number(&mut self, name: &Arc<str>) -> u32 {
        if let Some(number) = self.numbers.get(name) {
            return *number;
        }
        let number = u32::try_from(self.names.len()).expect("a run has fewer names");
        self.numbers.insert(name.clone(), number);
        self.names.push(name.clone());
        number
    }
}

impl StoredEvents for JournalFile {
    fn count(&self) -> usize {
        self.count
    }

    fn last(&self) -> Option<i64> {
        self.last
    }

    fn since(&self, time: i64) -> Box<dyn Iterator<Item = io::Result<NetEvent>> + '_> {
        // The events before a seek point may have its time, too.
        let index = self.seek_points.partition_point(|(first, _)| *first < time);
        let index = index.saturating_sub(1);
        let at = self.seek_points.get(index).map_or(0, |(_, at)| *at);
        let file = ReadAt {
            file: &self.file,
            at,
        };
        let mut events = Events {
            file: BufReader::with_capacity(BUFFER, file),
            names: &self.names,
            left: self.count - index * STRIDE,
            body: Vec::new(),
        };
        let events = std::iter::from_fn(move || events.next());
        let is_older =
            move |event: &io::Result<NetEvent>| event.as_ref().is_ok_and(|event| event.time < time);
        Box::new(events.skip_while(is_older))
    }
}

/// Reads a file at its own offset, so that several readers can share the file.
struct ReadAt<'a> {
    file: &'a File,
    at: u64,
}

impl Read for ReadAt<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.file.read_at(buffer, self.at)?;
        self.at += read as u64;
        Ok(read)
    }
}

struct Events<'a> {
    file: BufReader<ReadAt<'a>>,
    names: &'a [Arc<str>],
    left: usize,
    body: Vec<u8>,
}

impl Events<'_> {
    fn next(&mut self) -> Option<io::Result<NetEvent>> {
        self.left = self.left.checked_sub(1)?;
        Some(self.read())
    }

    fn read(&mut self) -> io::Result<NetEvent> {
        let mut head = [0; HEAD];
        self.file.read_exact(&mut head)?;
        let long = |at: usize| head[at..].first_chunk().copied().unwrap_or_default();
        let short = |at: usize| {
            let bytes = head[at..].first_chunk().copied().unwrap_or_default();
            u32::from_le_bytes(bytes) as usize
        };
        self.body.resize(short(24), 0);
        self.file.read_exact(&mut self.body)?;
        let body = str::from_utf8(&self.body).map_err(io::Error::other)?;
        let name = |at: usize| self.names[short(at)].clone();
        let mut event = NetEvent::new(
            i64::from_le_bytes(long(0)),
            KINDS[usize::from(head[28])],
            u64::from_le_bytes(long(8)),
            [name(16), name(20), body.into()],
        );
        event.is_truncated = head[29] != 0;
        event.is_late = head[30] != 0;
        Ok(event)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_events_are_read_back_from_any_time_on() {
        let folder = tempfile::tempdir().unwrap();
        let mut file = JournalFile::create(folder.path()).unwrap();
        let event = |index: usize| {
            let message = [
                format!("n{}", index % 3),
                format!("c{}", index % 70),
                "é".repeat(index % 10),
            ];
            // Many events have the same time.
            let time = (index / 1_000) as i64 - 2;
            let mut event = NetEvent::new(
                time,
                KINDS[index % KINDS.len()],
                index as u64,
                message.map(Arc::from),
            );
            event.is_truncated = index.is_multiple_of(5);
            event.is_late = index.is_multiple_of(7);
            event
        };
        let events: Vec<NetEvent> = (0..3 * STRIDE).map(event).collect();
        for some in events.chunks(1_500) {
            file.add(some).unwrap();
        }
        assert_eq!(file.count(), events.len());
        for time in -3..=13 {
            let later = events.iter().filter(|event| event.time >= time);
            let read = file.since(time).map(Result::unwrap);
            assert!(read.eq(later.cloned()), "from {time} on");
        }
    }
}
