//! Graphs of what must come before what, and their cycles.

use std::collections::VecDeque;

/// The maximum number of nodes from which the search for the shortest cycle starts.
const STARTS: usize = 64;

/// The constraints, as edges of a graph. Besides accesses, it contains nodes that represent several
/// accesses.
pub(crate) struct Edges {
    pub(crate) all: Vec<(u32, u32)>,
    pub(crate) nodes: u32,
}

impl Edges {
    pub(crate) fn add(&mut self, from: Option<u32>, to: u32) {
        if let Some(from) = from.filter(|from| *from != to) {
            self.all.push((from, to));
        }
    }

    pub(crate) fn node(&mut self) -> u32 {
        self.nodes += 1;
        self.nodes - 1
    }

    /// Adds a node that follows both `before` and `node`.
    pub(crate) fn after(&mut self, before: Option<u32>, node: u32) -> u32 {
        let after = self.node();
        self.add(before, after);
        self.add(Some(node), after);
        after
    }

    pub(crate) fn graph(self) -> Graph {
        let mut starts = vec![0_u32; self.nodes as usize + 1];
        for (from, _) in &self.all {
            starts[*from as usize + 1] += 1;
        }
        for node in 1..starts.len() {
            starts[node] += starts[node - 1];
        }
        let mut free = starts.clone();
        let mut ends = vec![0; self.all.len()];
        for (from, to) in self.all {
            let index = &mut free[from as usize];
            ends[*index as usize] = to;
            *index += 1;
        }
        Graph { starts, ends }
    }
}

pub(crate) struct Graph {
    /// The index in `ends` at which the edges of each node start.
    starts: Vec<u32>,
    ends: Vec<u32>,
}

impl Graph {
    fn from(&self, node: u32) -> &[u32] {
        let start = self.starts[node as usize];
        let end = self.starts[node as usize + 1];
        &self.ends[start as usize..end as usize]
    }

    /// Returns the strongly connected components (Tarjan's algorithm), the smallest first, or
    /// `None` if the search exceeds its budget.
    ///
    /// `adya`'s `sccs` hashes the end of each edge. With it, the check of 100,000 transactions takes 20 to 70 % longer.
    pub(crate) fn cycles(&self, budget: &mut usize) -> Option<Vec<Vec<u32>>> {
        const NEW: u32 = u32::MAX;
        *budget = budget.checked_sub(self.ends.len() + self.starts.len())?;
        let count = self.starts.len() - 1;
        let mut index = vec![NEW; count];
        let mut low = vec![0_u32; count];
        let mut on_stack = vec![false; count];
        let mut stack = Vec::new();
        let mut cycles = Vec::new();
        let mut next = 0;
        let mut path: Vec<(u32, usize)> = Vec::new();
        for root in 0..count as u32 {
            if index[root as usize] != NEW {
                continue;
            }
            path.push((root, 0));
            while let Some((node, edge)) = path.last_mut() {
                let at = *node as usize;
                if index[at] == NEW {
                    index[at] = next;
                    low[at] = next;
                    next += 1;
                    stack.push(*node);
                    on_stack[at] = true;
                }
                if let Some(&to) = self.from(*node).get(*edge) {
                    *edge += 1;
                    if index[to as usize] == NEW {
                        path.push((to, 0));
                    } else if on_stack[to as usize] {
                        low[at] = low[at].min(index[to as usize]);
                    }
                    continue;
                }
                path.pop();
                if let Some((above, _)) = path.last() {
                    let above = *above as usize;
                    low[above] = low[above].min(low[at]);
                }
                if low[at] == index[at] {
                    let position = stack.iter().rposition(|node| *node as usize == at)?;
                    let cycle = stack.split_off(position);
                    for node in &cycle {
                        on_stack[*node as usize] = false;
                    }
                    if cycle.len() > 1 {
                        cycles.push(cycle);
                    }
                }
            }
        }
        cycles.sort_by_cached_key(Vec::len);
        Some(cycles)
    }

    /// Returns a short cycle within a strongly connected component.
    pub(crate) fn shortest(&self, among: &[u32]) -> Vec<u32> {
        let mut among = among.to_vec();
        among.sort();
        let starts = among.iter().take(STARTS);
        let cycles = starts.filter_map(|start| self.cycle_from(*start, &among));
        cycles.min_by_key(Vec::len).unwrap_or_default()
    }

    fn cycle_from(&self, start: u32, among: &[u32]) -> Option<Vec<u32>> {
        let index = |node: u32| among.binary_search(&node).ok();
        let mut before: Vec<Option<u32>> = vec![None; among.len()];
        let mut open = VecDeque::from([start]);
        while let Some(node) = open.pop_front() {
            for &to in self.from(node) {
                if to == start {
                    let mut cycle = vec![node];
                    let mut at = node;
                    while at != start {
                        at = before[index(at)?]?;
                        cycle.push(at);
                    }
                    cycle.reverse();
                    return Some(cycle);
                }
                if let Some(index) = index(to)
                    && before[index].is_none()
                {
                    before[index] = Some(node);
                    open.push_back(to);
                }
            }
        }
        None
    }
}
