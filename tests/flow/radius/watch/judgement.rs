//! The rule that judges gateways, with generated traffic.

use watchword_auth::{Judgement, judge_gateways};
use watchword_core::gateway::GatewayFaultCause::{Silent, WrongSecret};

use super::company::Usage::{Classroom, Constant, Job, Office, Probe, Shop};
use super::company::{Company, DAY, HOUR, Usage, WEEK};

/// Two concentrators come first.
const HOSPITAL: [Usage; 10] = [
    Office(8.0),
    Office(8.0),
    Office(1.0),
    Shop(0.7),
    Constant(0.4),
    Constant(0.002),
    Office(0.01),
    Probe,
    Job,
    Classroom,
];
/// Nothing but a probe says whether its office is open.
const SMALL_OFFICE: [Usage; 2] = [Office(3.0), Probe];

/// Runs `weeks` with holidays, shutdowns, daylight saving time, restarts and power cuts.
fn assert_no_page(seed: u64, usages: &[Usage], weeks: u64) {
    let mut company = Company::new(seed, usages);
    for day in 0..7 * weeks {
        // Clocks change on Sundays.
        company.is_summer = (3..16).contains(&((day + 1) / 7 % 26));
        let is_shutdown = (4..6).contains(&(day / 7 % 52));
        company.is_holiday = is_shutdown || company.random.u8(..20) == 0;
        while company.minute < (day + 1) * DAY {
            company.run_until(company.minute + 7);
            match company.random.u16(..1_500) {
                0 => company.restart(0),
                1 => {
                    company.minute += company.random.u64(..5 * HOUR);
                    company.restart(0);
                    company.restart(1);
                }
                _ => {}
            }
            assert_eq!(company.pages(), [], "seed {seed}, day {day}, {:?}", company.now());
        }
    }
    assert!(!company.gateways[0].habits.is_empty());
}

#[test]
fn nights_weekends_holidays_and_daylight_saving_time_page_nobody() {
    assert_no_page(1, &HOSPITAL, 7);
    assert_no_page(2, &SMALL_OFFICE, 7);
}

#[test]
#[ignore = "slow"]
fn three_years_page_nobody() {
    assert_no_page(3, &HOSPITAL, 3 * 52);
}

/// The company at `minute` of its third week.
fn settled(seed: u64, usages: &[Usage], minute: u64) -> Company {
    let mut company = Company::new(seed, usages);
    company.run_until(2 * WEEK + minute);
    company
}

fn silent(company: &Company, pages: &[Judgement]) -> Vec<usize> {
    assert!(pages.iter().all(|it| matches!(it.cause, Silent(_))), "{pages:?}");
    let number =
        |page: &Judgement| company.gateways.iter().position(|it| it.gateway == page.gateway);
    pages.iter().filter_map(number).collect()
}

#[test]
fn concentrator_that_is_cut_off_in_working_hours_pages_within_minutes() {
    let mut company = settled(4, &HOSPITAL, 0);
    for day in 0..5 {
        let cut = company.random.u64(9 * HOUR..15 * HOUR);
        company.run_until(2 * WEEK + day * DAY + cut);
        let victim = company.random.usize(..2);
        company.cut_off = vec![victim];
        let (_, pages) = company.run_to_page(12).expect("a page");
        assert_eq!(silent(&company, &pages), [victim]);
        company.cut_off.clear();
        company.run_until(company.minute + 2);
        assert_eq!(company.pages(), []);
    }
}

#[test]
fn concentrator_that_is_cut_off_at_the_weekend_pages_on_monday_morning() {
    let mut company = settled(5, &HOSPITAL, 5 * DAY);
    company.cut_off = vec![1];
    company.run_until(3 * WEEK);
    company.restart(1);
    let (minutes, pages) = company.run_to_page(DAY).expect("a page");
    assert!((6 * HOUR..9 * HOUR).contains(&minutes), "{minutes}");
    assert_eq!(silent(&company, &pages), [1]);
}

#[test]
fn only_gateway_that_stops_suddenly_pages() {
    let mut company = settled(6, &[Office(8.0)], 11 * HOUR);
    company.cut_off = vec![0];
    let (_, pages) = company.run_to_page(15).expect("a page");
    assert_eq!(silent(&company, &pages), [0]);
}

#[test]
fn busy_gateway_that_closes_in_its_first_week_is_named_and_pages_nobody() {
    // The first day, an early end on a later one, and the first weekend.
    for (seed, closing) in [(7, 11 * HOUR), (12, 2 * DAY + 14 * HOUR), (13, 5 * DAY)] {
        let mut company = Company::new(seed, &[Constant(8.0), Constant(8.0), Probe]);
        company.run_until(closing);
        company.cut_off = vec![0];
        assert_eq!(company.run_to_page(8), None, "seed {seed}");
        let findings = company.findings();
        assert_eq!(silent(&company, &findings), [0], "seed {seed}");
        assert_eq!(company.run_to_page(3 * HOUR), None, "seed {seed}");
    }
}

#[test]
fn node_that_does_not_answer_makes_no_gateway_silent() {
    let mut company = settled(8, &HOSPITAL, 11 * HOUR);
    let traffic = company.traffic_of(1);
    assert_eq!(judge_gateways(&company.gateways, &traffic), []);
}

#[test]
fn forged_requests_with_real_names_page_nobody_while_the_gateway_works() {
    let mut company = Company::new(9, &[Constant(8.0), Constant(0.5), Probe]);
    company.run_until(HOUR);
    while company.minute < 2 * DAY {
        for number in [0, 1, 2, 0, 1, 2] {
            company.drop_from(company.gateways[number].gateway.address);
        }
        company.run_a_minute();
        assert_eq!(company.pages(), [], "minute {}", company.minute);
    }
}

#[test]
fn bursts_of_forged_requests_page_nobody_at_idle_or_busy_gateways() {
    let mut company = Company::new(14, &HOSPITAL);
    let all = Vec::from_iter(0..HOSPITAL.len());
    while company.minute < 10 * DAY {
        let length = company.random.u64(3..15);
        assert_eq!(company.run_with_drops(&all, length), [], "minute {}", company.minute);
        let pause = company.random.u64(3..60);
        company.run_until(company.minute + pause);
    }
}

#[test]
fn forged_requests_from_the_usual_closing_time_on_page_nobody() {
    let mut company = Company::new(15, &[Shop(8.0), Office(8.0)]);
    for day in 1..12 {
        company.run_until(day * DAY + 17 * HOUR);
        assert_eq!(company.run_with_drops(&[0], 30), [], "day {day}");
    }
}

#[test]
fn concentrator_with_a_wrong_secret_pages_within_minutes_from_its_first_day_on() {
    for (seed, day) in [(16, 0), (17, 0), (18, 3), (19, 8), (20, 15)] {
        let mut company = Company::new(seed, &HOSPITAL);
        let start = company.random.u64(9 * HOUR..15 * HOUR);
        company.run_until(day * DAY + start);
        let victim = company.random.usize(..2);
        company.cut_off = vec![victim];
        let pages = company.run_with_drops(&[victim], 6);
        let pages: Vec<_> = pages.iter().map(|it| (it.gateway, it.cause)).collect();
        assert_eq!(pages, [(company.gateways[victim].gateway, WrongSecret)], "seed {seed}");
    }
}

#[test]
fn rarely_used_switch_with_a_wrong_secret_is_named_although_strangers_flood_the_tables() {
    let mut company = settled(10, &HOSPITAL, 3 * HOUR);
    let switch = company.gateways[5].gateway;
    company.cut_off = vec![5];
    for _ in 0..3 {
        for _ in 0..5_000 {
            let stranger = [192, 0, company.random.u8(..), company.random.u8(..)];
            company.drop_from(stranger.into());
        }
        company.drop_from(switch.address);
        company.drop_from(switch.address);
        company.run_a_minute();
    }
    let named: Vec<_> = company.findings().iter().map(|it| (it.gateway, it.cause)).collect();
    assert_eq!(named, [(switch, WrongSecret)]);
    assert_eq!(company.pages(), []);
    let traffic = company.traffic();
    assert!(traffic.drops.len() < 200 && traffic.callers.len() < 200);
}

#[test]
fn rarely_used_gateways_have_no_habits_to_store() {
    let company = settled(11, &HOSPITAL, 0);
    let has_habits: Vec<_> = company.gateways.iter().map(|it| !it.habits.is_empty()).collect();
    assert_eq!(has_habits, [true, true, true, true, true, false, false, true, false, false]);
}
