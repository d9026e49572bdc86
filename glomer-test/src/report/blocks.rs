//! Text for a terminal, in blocks that know where their lines may break.

use std::fmt;

use anstream::stream::RawStream;
use anstream::{AutoStream, ColorChoice};
use clap::builder::styling::{AnsiColor, Style};

use crate::explanation::text::broken;
use crate::printable::printable;

/// What a verdict or a reason means to its reader. A terminal shows it as a colour.
#[derive(Clone, Copy, Debug)]
pub enum Tone {
    /// All is well.
    Success,
    /// A caveat, or an unknown verdict.
    Caveat,
    /// A failure.
    Failure,
    /// A further heading.
    Heading,
}

impl Tone {
    fn style(self) -> Style {
        let color = match self {
            Tone::Success => AnsiColor::Green,
            Tone::Caveat => AnsiColor::Yellow,
            Tone::Failure => AnsiColor::Red,
            Tone::Heading => return Style::new().bold(),
        };
        color.on_default().bold()
    }
}

/// One or more lines.
#[derive(Clone, Debug)]
pub enum Block {
    /// Sentences, tables and diagrams. A line breaks after a word.
    Prose(String),
    /// A line of prose that stands out.
    Headline(Tone, String),
    /// An indented command, which stays one for a shell.
    Command(String),
    /// Rust code, whose chains of calls have hardly any spaces.
    Code(String),
    /// Lines that never break, because a command ends them.
    Whole(String),
}

impl Block {
    /// Returns the lines. Files and pipes have no `width`, and get them unbroken.
    pub fn within(&self, width: Option<usize>) -> String {
        let fitted = |text: &str, behind: char, end: &str| {
            let lines = text.split('\n');
            let lines = lines.map(|line| broken(line, width.unwrap_or(usize::MAX), &[behind], end));
            lines.collect::<Vec<String>>().join("\n")
        };
        match self {
            Block::Prose(text) | Block::Headline(_, text) => fitted(text, ' ', ""),
            // A space between quotes belongs to its word.
            Block::Command(command) if command.contains(['\'', '"']) => format!("  {command}"),
            Block::Command(command) => fitted(&format!("  {command}"), ' ', " \\"),
            Block::Code(code) => fitted(code, ')', ""),
            Block::Whole(text) => text.clone(),
        }
    }
}

/// Blocks below each other. As an error, they keep a command in its message whole.
#[derive(Clone, Debug, Default)]
pub struct Blocks(pub Vec<Block>);

impl Blocks {
    /// Returns a line of prose, and a command below it.
    pub fn command(before: impl Into<String>, command: String) -> Blocks {
        Blocks(vec![Block::Prose(before.into()), Block::Command(command)])
    }

    /// Adds prose, or further blocks.
    pub fn push(&mut self, below: impl Into<Blocks>) {
        self.0.extend(below.into().0);
    }

    /// Puts text before the first line of prose.
    #[must_use]
    pub fn after(mut self, start: &str) -> Blocks {
        if let Some(Block::Prose(text) | Block::Headline(_, text)) = self.0.first_mut() {
            text.insert_str(0, start);
        }
        self
    }

    /// Lets the first line of prose stand out.
    #[must_use]
    pub fn in_tone(mut self, tone: Tone) -> Blocks {
        if let Some(Block::Prose(text)) = self.0.first() {
            let mut parts = text.splitn(2, '\n').map(str::to_owned);
            let first = parts.next().map(|line| Block::Headline(tone, line));
            let blocks: Vec<Block> = first.into_iter().chain(parts.map(Block::Prose)).collect();
            self.0.splice(..1, blocks);
        }
        self
    }

    /// Returns the lines for an output, in colour if it is a terminal and `NO_COLOR` allows that. No text of a node
    /// can affect the terminal.
    pub fn painted(&self, width: Option<usize>, output: &impl RawStream) -> String {
        let is_colored = AutoStream::choice(output) != ColorChoice::Never;
        let paint = |block: &Block| {
            let style = match block {
                Block::Headline(tone, _) if is_colored => tone.style(),
                _ => Style::new(),
            };
            format!("{style}{}{style:#}", printable(&block.within(width)))
        };
        self.0.iter().map(paint).collect::<Vec<_>>().join("\n")
    }

    /// Returns the lines of all blocks, as [`Block::within`] does.
    pub fn within(&self, width: Option<usize>) -> String {
        let blocks: Vec<String> = self.0.iter().map(|block| block.within(width)).collect();
        blocks.join("\n")
    }
}

impl<T: Into<String>> From<T> for Blocks {
    fn from(prose: T) -> Blocks {
        Blocks(vec![Block::Prose(prose.into())])
    }
}

impl<T: Into<Blocks>> Extend<T> for Blocks {
    fn extend<I: IntoIterator<Item = T>>(&mut self, below: I) {
        below.into_iter().for_each(|blocks| self.push(blocks));
    }
}

impl fmt::Display for Blocks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.within(None))
    }
}

impl std::error::Error for Blocks {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn broken_lines_are_indented_and_commands_stay_commands() {
        let why = "Why: a value is lost.\n  n1 sent it to n2.";
        let text = Blocks::command(why, "glomer test --bin a --rate 5".to_owned());
        let expected = "Why: a value is\n  lost.\n  n1 sent it to\n    n2.\n  glomer test \\\n    \
                        --bin a \\\n    --rate 5";
        assert_eq!(text.within(Some(18)), expected);
        let code = Block::Code("  Test::new(Echo).run::<State>().assert_valid();".to_owned());
        let broken = "  Test::new(Echo)\n    .run::<State>()\n    .assert_valid();";
        assert_eq!(code.within(Some(20)), broken);
        let quoted = Block::Command("glomer test --bin 'my node'".to_owned());
        assert_eq!(quoted.within(Some(18)), "  glomer test --bin 'my node'");
    }

    #[test]
    fn prose_that_begins_like_a_command_is_prose() {
        let text = Blocks::from("mkdir failed in n1");
        assert_eq!(text.within(Some(14)), "mkdir failed\n  in n1");
    }
}
