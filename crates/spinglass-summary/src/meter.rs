//! The budget of an evaluation, and the part of it that is left.

use crate::error::EvalError;
use crate::value::Value;

/// The limits on steps, memory and output size for one evaluation of a SQL statement.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Budget {
    /// The limit on evaluation steps. Each expression node costs one step per row, and text costs
    /// one per 32 bytes.
    pub steps: u32,
    /// The limit on bytes allocated for strings, lists and tables, including temporary ones.
    pub memory_bytes: u32,
    /// The limit on the size of the result row, as measured by
    /// [`Row::encoded_bytes`](crate::Row::encoded_bytes).
    pub output_bytes: u32,
}

/// The evaluation budget of a query or a filter for one row. It is a guess: enough steps for the
/// longest text, plus a margin.
pub(crate) const ROW_BUDGET: Budget =
    Budget { steps: 20_000, memory_bytes: 64 << 10, output_bytes: 16 << 10 };

impl Default for Budget {
    /// Returns the default evaluation budget: 250,000 steps, 1 MiB of memory and 16 KiB of output.
    /// At up to 40 ns per step on a slow machine, that is 10 ms; 128 rows with 20 outputs of 10
    /// expression nodes use a tenth of the steps. The output limit is a guess, several times what a
    /// zone's rows hold.
    fn default() -> Self {
        Self { steps: 250_000, memory_bytes: 1 << 20, output_bytes: 16 << 10 }
    }
}

/// The steps and memory that remain of an evaluation's budget.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Meter {
    pub(crate) steps: u32,
    pub(crate) memory_bytes: u32,
}

impl Meter {
    pub(crate) const fn new(budget: Budget) -> Self {
        Self { steps: budget.steps, memory_bytes: budget.memory_bytes }
    }

    /// Deducts `steps` from the budget. If too few remain, sets the remainder to zero and fails.
    #[inline]
    pub(crate) fn step(&mut self, steps: usize) -> Result<(), EvalError> {
        let left = u32::try_from(steps).ok().and_then(|steps| self.steps.checked_sub(steps));
        self.steps = left.unwrap_or(0);
        if left.is_some() { Ok(()) } else { Err(EvalError::Steps) }
    }

    /// Charges the budget for `bytes` of memory and the steps to fill it. If either runs out, sets
    /// its remainder to zero and fails.
    pub(crate) fn allocate(&mut self, bytes: usize) -> Result<(), EvalError> {
        self.step(bytes / 32)?;
        let left = u32::try_from(bytes).ok().and_then(|bytes| self.memory_bytes.checked_sub(bytes));
        self.memory_bytes = left.unwrap_or(0);
        if left.is_some() { Ok(()) } else { Err(EvalError::Memory) }
    }

    /// Charges twice `bytes` of memory for a string that is built and then copied, since both
    /// copies briefly exist.
    pub(crate) fn compose(&mut self, bytes: usize) -> Result<(), EvalError> {
        self.allocate(bytes.saturating_mul(2))
    }

    /// Charges the budget for the steps needed to read all of `value`.
    #[inline]
    pub(crate) fn read(&mut self, value: &Value) -> Result<(), EvalError> {
        match value {
            Value::Text(_) | Value::Bytes(_) | Value::List(_) => self.step(weight(value)),
            _ => Ok(()),
        }
    }

    /// Returns a meter with 1/`parts` of the remaining budget. [`settle`](Self::settle) later
    /// charges only the part that was used.
    pub(crate) fn share(&self, parts: usize) -> Self {
        let parts = u32::try_from(parts).unwrap_or(u32::MAX).max(1);
        Self { steps: self.steps / parts, memory_bytes: self.memory_bytes / parts }
    }

    /// Charges this meter for the use of a sub-budget: the initial `share` minus the `left`
    /// remainder.
    pub(crate) fn settle(&mut self, share: Self, left: Self) {
        self.steps -= share.steps - left.steps;
        self.memory_bytes -= share.memory_bytes - left.memory_bytes;
    }
}

/// The number of evaluation steps that reading `value` costs: one per 32 bytes and one per list
/// item.
pub(crate) fn weight(value: &Value) -> usize {
    match value {
        Value::Text(text) => text.len() / 32,
        Value::Bytes(bytes) => bytes.len() / 32,
        Value::List(items) => items.iter().map(|item| 1 + weight(item)).sum(),
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_exhausted_sub_budget_charges_its_parent_only_the_allotted_steps() {
        let mut meter = Meter::new(Budget { steps: 100, memory_bytes: 64, output_bytes: 0 });
        let share = meter.share(4);
        let mut left = share;
        left.step(10).unwrap();
        assert_eq!(left.step(16), Err(EvalError::Steps));
        assert_eq!(left.steps, 0);
        meter.settle(share, left);
        assert_eq!(meter.steps, 75);
        assert_eq!(meter.allocate(65), Err(EvalError::Memory));
    }
}
