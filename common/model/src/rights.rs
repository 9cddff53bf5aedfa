//! Who may submit which action to a replica.

use crate::v2::Action;

/// The kind of server that may submit an action. Replicas and operators may submit every action.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sender {
    /// Order servers may submit the action.
    OrderServer,
    /// Front ends may submit the action.
    FrontEnd,
    /// Only replicas and operators may submit the action.
    Operator,
}

/// The sender that may submit an action.
pub fn permitted_sender(action: &Action) -> Sender {
    match action {
        Action::Buy(_)
        | Action::Hold(_)
        | Action::BuyHold { .. }
        | Action::BuyHoldAhead(_)
        | Action::BuyHoldWith(_)
        | Action::ExtendHold { .. }
        | Action::ReleaseHold { .. }
        | Action::Return(_)
        | Action::Refund(_)
        | Action::Cancel(_) => Sender::OrderServer,
        Action::AddItem(_)
        | Action::ChangeItem(_)
        | Action::WithdrawItem(_)
        | Action::ImportItems { .. }
        | Action::CountStock(_)
        | Action::ChangeShop(_)
        | Action::Erase(_)
        | Action::ReleaseHolds(_)
        | Action::Open(_)
        | Action::Ship(_)
        | Action::ChangeShipment(_)
        | Action::Reallocate(_)
        | Action::ReportOrder(_)
        | Action::Transfer(_)
        | Action::ChangeLocation(_)
        | Action::ChangeWebhook(_) => Sender::FrontEnd,
        Action::LoadItems { .. } | Action::ReportWebhook(_) | Action::EraseAged(_) | Action::RemoveTokens(_) => {
            Sender::Operator
        }
    }
}

impl Action {
    /// Whether the action is routed through the order servers. That is true of all customer actions: orders, holds and
    /// returns.
    pub fn is_order(&self) -> bool {
        permitted_sender(self) == Sender::OrderServer
    }
}
