/// Each ticket is greater than the one before it.
struct Growing;

impl Model for Growing {
    type Op = Op;
    type Output = u64;
    /// The last ticket.
    type State = u64;
    /// There is only one machine.
    type Key = ();

    fn key(&self, _: &Op) {}

    fn initial(&self, _: &()) -> u64 {
        0
    }

    fn step(&self, last: &u64, _: &Op, ticket: Option<&u64>) -> Option<u64> {
        match ticket {
            Some(ticket) => (ticket > last).then_some(*ticket),
            // The draw timed out. Tickets may have gaps, so it restricts no later draw.
            None => Some(*last),
        }
    }
}
