//! The command that catalogctl prints after an unknown outcome repeats the same request, without a terminal too.

use crate::{desk::Desk, fake_store::Reply, run};

#[test]
fn a_retry_has_the_answers_to_prompts_before_a_double_dash() {
    let cases = [
        ("add-stock 1 5 --promised", "add-stock --key first -- 1 2", &["y"][..]),
        ("ship ada 1", "set-stock -- 1 7", &["y", "y"]),
        ("ship ada 1", "return -- ada 1", &["y"]),
        ("ship ada 1", "cancel -- ada", &["n"]),
    ];
    for (before, command, answers) in cases {
        let desk = Desk::with("");
        for line in
            ["shop --shipments yes", "add --title Mug --topic t --cost 5 --quantity 9", "buy 1x3 --key ada", before]
        {
            run(&desk.store, line).expect(0);
        }
        let last_write = || {
            let state = desk.store.state();
            let write = state.received.iter().rfind(|request| !request.body.is_null()).unwrap();
            (write.path.clone(), write.body.clone())
        };
        let lose_answer = |at: usize| {
            if at + 1 < answers.len() {
                return;
            }
            desk.store.reply_with([
                Reply::ServeReads,
                Reply::LoseAnswer,
                Reply::Refuse(503, "unavailable", Some("3000")),
            ]);
        };
        let typed = format!("{} --timeout 30 {command}", env!("CARGO_BIN_EXE_catalogctl"));
        let screen = desk.terminal_with(&typed, answers, lose_answer).expect(4).out;
        let first = last_write();
        let hint = &screen[screen.rfind(env!("CARGO_BIN_EXE_catalogctl")).unwrap()..];
        let retry = hint.lines().next().unwrap().split(" - ").next().unwrap();
        desk.script(retry).expect(0);
        assert_eq!(last_write(), first, "{retry}");
    }
}

#[test]
fn an_argument_that_is_not_unicode_does_not_hide_a_refusal() {
    let desk = Desk::with("");
    let command = format!("exec -a \"$(printf '\\377')\" {} buy 7", env!("CARGO_BIN_EXE_catalogctl"));
    std::fs::write(desk.folder.path().join("buy"), command).unwrap();
    desk.script("bash buy").expect(1).says("no item 7");
}
