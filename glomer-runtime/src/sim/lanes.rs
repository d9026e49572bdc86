//! The columns of text diagrams of messages, one for each participant.

use crate::driver::is_client;
use std::fmt::Write;

/// The name of the column that clients share if there is no room for all of them.
const CLIENTS: &str = "clients";

/// The columns of a diagram.
#[derive(Debug)]
pub struct Lanes<'a> {
    /// Each name with the offset of its column.
    columns: Vec<(&'a str, usize)>,
    width: usize,
}

/// What a line of a diagram shows in its columns.
#[derive(Clone, Copy, Debug)]
pub enum Mark<'a> {
    /// A message leaves its sender, and may arrive in the same moment.
    Sent(&'a str, &'a str, bool),
    /// A message reaches its receiver.
    Delivered(&'a str, &'a str),
    /// This sign belongs to a participant.
    Sign(&'a str, char),
    /// Nothing happens to a message.
    Nothing,
}

impl<'a> Lanes<'a> {
    /// Returns columns for these participants that take at most this room, or none.
    pub fn within(room: usize, names: &[&'a str]) -> Lanes<'a> {
        let with_width = |(least, shares): (usize, bool)| {
            let shares = shares && names.iter().any(|name| is_client(name));
            let separate = names
                .iter()
                .copied()
                .filter(|name| !shares || !is_client(name));
            let mut lanes = Lanes {
                columns: Vec::new(),
                width: 0,
            };
            for name in separate.chain(shares.then_some(CLIENTS)) {
                lanes.columns.push((name, lanes.width));
                lanes.width += (name.chars().count() + 1).max(least);
            }
            lanes
        };
        let choices = [(4, false), (4, true), (0, true)];
        let mut lanes = choices.into_iter().map(with_width);
        lanes.find(|lanes| lanes.width <= room).unwrap_or(Lanes {
            columns: Vec::new(),
            width: 0,
        })
    }

    /// Returns the width of all columns.
    pub fn width(&self) -> usize {
        self.width
    }

    fn column(&self, name: &str) -> Option<usize> {
        let find = |name: &str| self.columns.iter().find(|lane| lane.0 == name);
        let lane = find(name).or_else(|| is_client(name).then(|| find(CLIENTS))?);
        lane.map(|lane| lane.1)
    }

    /// Returns the line with the names.
    pub fn names(&self) -> String {
        let mut names = String::new();
        let mut at = 0;
        for (name, column) in &self.columns {
            let _ = write!(names, "{:blank$}{name}", "", blank = column - at);
            at = column + name.chars().count();
        }
        format!("{names:width$}", width = self.width)
    }

    /// Returns the columns of a line.
    pub fn row(&self, mark: Mark<'_>) -> String {
        let mut cells = vec![' '; self.width];
        for (_, column) in &self.columns {
            cells[*column] = '│';
        }

        let head = |from, to, arrives| match (from <= to, arrives) {
            (true, true) => '►',
            (false, true) => '◄',
            (true, false) => '>',
            (false, false) => '<',
        };
        match mark {
            Mark::Sent(from, to, arrives) => {
                if let (Some(from), Some(to)) = (self.column(from), self.column(to)) {
                    for cell in &mut cells[from.min(to)..from.max(to)] {
                        *cell = if *cell == '│' { '┼' } else { '─' };
                    }
                    cells[to] = head(from, to, arrives);
                    cells[from] = '●';
                }
            }
            Mark::Delivered(from, to) => {
                if let (Some(from), Some(to)) = (self.column(from), self.column(to)) {
                    cells[to] = head(from, to, true);
                }
            }
            Mark::Sign(name, sign) => {
                if let Some(column) = self.column(name) {
                    cells[column] = sign;
                }
            }
            Mark::Nothing => {}
        }
        cells.into_iter().collect()
    }
}
