//! Banks, whose transfers preserve the total balance.

use crate::checker::{Bank, BankOp};
use crate::edn::Edn;
use crate::history::notation::{Notation, NotedOp};
use crate::history::typed::TypedHistory;
use crate::verdict::Verdict;

/// An operation of a client of a bank.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TransferOrRead {
    /// Move an amount from one account to another: `{:from 1, :to 2, :amount 5}`.
    Transfer {
        /// The account that pays.
        from: Edn,
        /// The account that receives the amount.
        to: Edn,
        /// The amount.
        amount: i64,
    },
    /// Read all balances, by account: `{1 95, 2 105}`, or `[95 105]` for the accounts 0 and 1.
    Read,
}

impl NotedOp for TransferOrRead {
    fn note(&self) -> Result<Notation, String> {
        Ok(match self {
            Self::Transfer { from, to, amount } => {
                let from = from.clone();
                let to = to.clone();
                let value = Edn::map([("from", from), ("to", to), ("amount", (*amount).into())]);
                Notation::new("transfer", value)
            }
            Self::Read => Notation::new("read", Edn::Nil),
        })
    }

    fn read(notation: &Notation) -> Result<Self, String> {
        let field = |name| {
            let field = notation.value.get(name);
            field.ok_or_else(|| format!("a transfer has no :{name}"))
        };
        match notation.f.as_str() {
            "transfer" => Ok(Self::Transfer {
                from: field("from")?.clone(),
                to: field("to")?.clone(),
                amount: field("amount")?
                    .as_int()
                    .ok_or("the :amount of a transfer is not a number")?,
            }),
            "read" => Ok(Self::Read),
            other => Err(crate::words::unknown(other, &["transfer", "read"])),
        }
    }
}

/// Checks that transfers preserve the total balance of a bank.
pub fn transfers(history: &TypedHistory<TransferOrRead, Edn>, bank: Bank) -> Verdict {
    let balances = |read: &Edn| -> Option<Vec<(Edn, Option<i64>)>> {
        let entries = match read {
            Edn::Vector(balances) | Edn::List(balances) => {
                (0..).map(Edn::Int).zip(balances.iter().cloned()).collect()
            }
            read => read.as_map()?.to_vec(),
        };
        let balances = entries.into_iter().map(|(account, balance)| match balance {
            Edn::Nil => Some((account, None)),
            balance => Some((account, Some(balance.as_int()?))),
        });
        balances.collect()
    };
    let mut reads = history
        .iter()
        .filter(|operation| operation.op == TransferOrRead::Read);
    let wrong = reads.find_map(|read| {
        Some((
            read.invoked.index,
            read.output().filter(|read| balances(read).is_none())?,
        ))
    });
    if let Some((index, wrong)) = wrong {
        return Verdict::unknown(format!(
            "a read returned {wrong}, which is not a map or a vector of balances: operation {index} \
             must return an integer for each account"
        ));
    }
    bank.check(history, |operation| {
        Some(match &operation.op {
            TransferOrRead::Transfer { from, to, amount } => BankOp::Transfer {
                from: from.clone(),
                to: to.clone(),
                amount: *amount,
            },
            TransferOrRead::Read => BankOp::Read(balances(operation.output()?)?),
        })
    })
}
