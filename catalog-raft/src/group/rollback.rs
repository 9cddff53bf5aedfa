//! Closes a store whose disks were all rolled back. It has lost its latest orders, as after a restore, and would sell
//! their units a second time. Only the archive can show that, so the store sells until an archiver has compared the
//! two.

use std::time::Duration;

use catalog_model::{
    CommandId, KeyOrigin,
    v2::{Action, Command, ShopPatch},
};

use super::proposals::Proposals;
use crate::state::State;

/// The archiver waits this long for its response. After a timeout, its next report makes another attempt.
const TIMEOUT: Duration = Duration::from_secs(1);

/// Closes the store for the rollback that was found at `forked_ms`, if this replica leads. Returns whether the command
/// has been answered.
///
/// Archivers report a rollback for a day, and the store remembers the command's key for as long. So the store stays
/// open once the operator has reopened it.
pub(super) async fn close_store(proposals: &Proposals, state: &State, forked_ms: u64) -> bool {
    if !proposals.has_applied_own_entry() {
        return false;
    }
    let id = CommandId::from_key(&format!("close-after-rollback/{forked_ms}")).expect("the key is short and visible");
    let mut patch = ShopPatch::new();
    patch.close = true;
    let command = Command::new(id, KeyOrigin::Client, state.applied(), Action::ChangeShop(patch));
    proposals.submit(vec![command], TIMEOUT).await.is_ok()
}
