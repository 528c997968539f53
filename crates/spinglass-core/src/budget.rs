//! Budgets per round: how often an action may still be done. The next round resets them.

/// Decrements the remaining quota `left`. Returns `false` if it was already zero.
pub(crate) const fn take_one(left: &mut u32) -> bool {
    let may = *left > 0;
    *left = left.saturating_sub(1);
    may
}
