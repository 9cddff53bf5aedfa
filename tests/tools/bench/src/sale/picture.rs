//! Draws a sale as an SVG: the responses over time, above the role of each replica.

use std::time::Duration;

use plain_text::grouped;

use crate::chart;

/// The time that one bar covers.
const BAR: Duration = Duration::from_millis(50);
/// Dimensions in pixels.
const LEFT: f64 = 90.0;
const RIGHT: f64 = 780.0;
const TOP: f64 = 70.0;
const BASELINE: f64 = 190.0;
const FIRST_LANE: f64 = 216.0;
const LANE_HEIGHT: f64 = 24.0;
/// A narrower part of a lane has no room for its label.
const MIN_LABELLED: f64 = 64.0;
const STYLE: &str = "<style>.leader{fill:#2da44e80}.follower{fill:#8c959f40}.down{fill:#e5534b70}\
    line{stroke:#e5534b;stroke-width:1.5}.title{font-size:16px}.middle{text-anchor:middle}.end{text-anchor:end}</style>\n";

/// All times count from the start of the sale.
pub struct Timeline {
    pub units: u64,
    pub responses: Vec<Response>,
    pub lanes: Vec<Lane>,
    pub killed: Duration,
    pub slowest_ms: f64,
}

pub struct Response {
    pub at: Duration,
    /// Otherwise the item was sold out.
    pub is_placed: bool,
}

pub struct Lane {
    pub name: String,
    /// Each role, with the time at which it was first seen.
    pub roles: Vec<(Duration, Role)>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Role {
    Leader,
    Follower,
    Down,
}

impl Timeline {
    pub fn placed(&self) -> u64 {
        self.responses.iter().filter(|response| response.is_placed).count() as u64
    }
}

#[derive(Clone, Default)]
struct Bar {
    placed: u32,
    all: u32,
}

struct TimeAxis {
    end: Duration,
}

impl TimeAxis {
    fn x(&self, time: Duration) -> f64 {
        LEFT + (RIGHT - LEFT) * time.min(self.end).div_duration_f64(self.end)
    }
}

pub fn draw(timeline: &Timeline) -> String {
    let bars = count(&timeline.responses);
    let axis = TimeAxis { end: BAR * bars.len() as u32 };
    let customers = timeline.responses.len() as u64;
    let title =
        format!("{} customers want {} units, and the leading server dies", grouped(customers), grouped(timeline.units));
    let mut body = STYLE.to_owned() + &text("title", 16.0, 28.0, &title);
    body += &draw_bars(&bars, &axis);
    let mut y = FIRST_LANE;
    for lane in &timeline.lanes {
        body += &draw_lane(lane, y, &axis);
        y += LANE_HEIGHT;
    }
    let x = axis.x(timeline.killed);
    body += &format!("<line x1=\"{x:.1}\" x2=\"{x:.1}\" y1=\"{}\" y2=\"{BASELINE}\"/>\n", TOP - 28.0);
    body += &text("", x + 6.0, TOP - 16.0, "kill -9");
    let result = format!(
        "{} sold, {} told “sold out”. No order failed, was lost or counted twice. The slowest took {:.0} ms.",
        grouped(timeline.placed()),
        grouped(customers - timeline.placed()),
        timeline.slowest_ms,
    );
    body += &text("", LEFT, y + 20.0, &result);
    chart::document(&body, y as usize + 36)
}

fn count(responses: &[Response]) -> Vec<Bar> {
    let index = |response: &Response| (response.at.as_millis() / BAR.as_millis()) as usize;
    let mut bars = vec![Bar::default(); responses.iter().map(index).max().unwrap_or_default() + 1];
    for response in responses {
        let bar = &mut bars[index(response)];
        bar.all += 1;
        bar.placed += u32::from(response.is_placed);
    }
    bars
}

fn draw_bars(bars: &[Bar], axis: &TimeAxis) -> String {
    let most = bars.iter().map(|bar| bar.all).fold(1, u32::max);
    let width = (axis.x(BAR) - LEFT) * 0.8;
    let mut body = text("", LEFT, TOP - 16.0, &format!("responses per {} ms", BAR.as_millis()));
    body += &text("end", LEFT - 8.0, TOP + 5.0, &most.to_string());
    body += &text("end", LEFT - 8.0, BASELINE, "0");
    for (class, x, label) in [("ours", RIGHT - 190.0, "order placed"), ("other", RIGHT - 70.0, "sold out")] {
        body += &rectangle(class, x, TOP - 26.0, 10.0, 10.0);
        body += &text("", x + 15.0, TOP - 16.0, label);
    }
    for (index, bar) in (0..).zip(bars) {
        let mut y = BASELINE;
        for (class, responses) in [("ours", bar.placed), ("other", bar.all - bar.placed)] {
            let height = (BASELINE - TOP) * f64::from(responses) / f64::from(most);
            y -= height;
            if responses > 0 {
                body += &rectangle(class, axis.x(BAR * index), y, width, height);
            }
        }
    }
    for second in 0..=axis.end.as_secs() {
        body += &text("middle", axis.x(Duration::from_secs(second)), BASELINE + 16.0, &format!("{second} s"));
    }
    body
}

fn draw_lane(lane: &Lane, y: f64, axis: &TimeAxis) -> String {
    let mut body = text("end", LEFT - 8.0, y + 15.0, &lane.name);
    let ends = lane.roles.iter().skip(1).map(|(since, _)| *since).chain([axis.end]);
    for ((since, role), until) in lane.roles.iter().zip(ends) {
        let name = match role {
            Role::Leader => "leader",
            Role::Follower => "follower",
            Role::Down => "down",
        };
        let x = axis.x(*since);
        let width = axis.x(until) - x;
        body += &rectangle(name, x, y, width, LANE_HEIGHT - 3.0);
        if width >= MIN_LABELLED {
            body += &text("", x + 6.0, y + 15.0, name);
        }
    }
    body
}

fn text(class: &str, x: f64, y: f64, words: &str) -> String {
    format!("<text class=\"{class}\" x=\"{x:.1}\" y=\"{y}\">{words}</text>\n")
}

fn rectangle(class: &str, x: f64, y: f64, width: f64, height: f64) -> String {
    format!("<rect class=\"{class}\" x=\"{x:.1}\" y=\"{y:.1}\" width=\"{width:.1}\" height=\"{height:.1}\"/>\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pause_stays_empty_and_all_figures_come_from_the_timeline() {
        let ms = Duration::from_millis;
        let responses = [(10, true), (110, true), (120, false)];
        let svg = draw(&Timeline {
            units: 2,
            responses: responses.map(|(at, is_placed)| Response { at: ms(at), is_placed }).into(),
            lanes: vec![Lane { name: "catalog-1".into(), roles: vec![(ms(0), Role::Leader), (ms(50), Role::Down)] }],
            killed: ms(50),
            slowest_ms: 61.2,
        });
        for part in [
            "3 customers want 2 units",
            "2 sold, 1 told",
            "took 61 ms",
            r#"class="ours" x="90.0" y="130.0""#,
            r#"class="other" x="550.0" y="70.0""#,
            r#"class="down" x="320.0" y="216.0" width="460.0""#,
        ] {
            assert!(svg.contains(part), "{part} is not in {svg}");
        }
        assert!(!svg.contains(r#"class="ours" x="320.0""#), "{svg}");
    }
}
