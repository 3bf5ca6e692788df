//! The warehouse has a late shift once a week, whose scanners sign in through a switch of their own.
//!
//! The rest of the company signs in too rarely for a node to judge silence. This switch is busy enough to have
//! habits, so a week without a shift must page nobody, and a switch that is cut off in one must.

use std::time::Duration;

use anyhow::{Result, ensure};
use watchword_api::AlertCode;
use watchword_base::clock;

use crate::harness::{Accepted, Nas, Question, minutes, text};
use crate::years::calendar::{DAY_MS, HOUR_MS, midnight_in};
use crate::years::check::gateways::{Watch, record_gateways};
use crate::years::company::Company;
use crate::years::model::WAREHOUSE;

pub(super) const SCANNER: &str = "scanner";
const PASSWORD: &str = "pallet jack forty";
/// The shift lasts from 18:00 to 21:00. Seven scanners sign in every five minutes.
const START_MS: u64 = 18 * HOUR_MS + 20_000;
const ROUNDS: u32 = 36;
pub(super) const SCANNERS: usize = 7;
/// The switch is cut off at 18:15.
const ROUNDS_BEFORE_CUT: u32 = 4;
/// The node has learnt the habits after this many shifts.
const SHIFTS_TO_LEARN: u32 = 2;
/// A node takes a longer leap for a break in its own service, and judges no silence across it.
const LEAP_MINUTES: u64 = 14;

pub(super) async fn act(company: &mut Company) -> Result<()> {
    let start = midnight_in(0).plus_ms(START_MS);
    let is_shift_day = (start.0 / DAY_MS).is_multiple_of(7);
    if !is_shift_day || start.ms_since(clock::now()) < 2 * HOUR_MS {
        return Ok(());
    }
    let switch = switch(company).await?;
    // The supervisor comes each week, so the switch stays known.
    sign_in(company, &switch, 1).await?;
    let choice = company.random.u8(..10);
    let is_worked = choice == 0 || company.totals.shifts < SHIFTS_TO_LEARN;
    if !is_worked && choice > 5 {
        // Most weeks without a shift are not watched, to save time.
        return Ok(());
    }
    record_gateways(company).await?;
    let mut watch = Watch::new(&company.at);
    company.wait(Duration::from_millis(start.ms_since(clock::now())) - minutes(10)).await;
    watch.expect(None).await?;
    company.wait(minutes(5)).await;
    if is_worked {
        company.story.add(None, "the late shift works");
        work(company, &switch, &mut watch, ROUNDS).await?;
        company.totals.shifts += 1;
    } else if choice == 1 {
        return cut_off(company, &switch, &mut watch).await;
    } else {
        company.story.add(None, "the late shift has a day off");
        company.totals.quiet_shifts += 1;
    }
    for _ in 0..6 {
        company.wait(minutes(LEAP_MINUTES)).await;
        watch.expect(None).await?;
    }
    Ok(())
}

/// The switch falls silent in the middle of a shift. That pages somebody within an hour.
async fn cut_off(company: &mut Company, switch: &Nas, watch: &mut Watch) -> Result<()> {
    work(company, switch, watch, ROUNDS_BEFORE_CUT).await?;
    company.story.add(None, "a firewall cuts the warehouse's switch off");
    for _ in 0..4 {
        company.wait(minutes(LEAP_MINUTES)).await;
        watch.look().await?;
    }
    watch.expect(Some(AlertCode::GatewaySilent)).await?;
    company.totals.gateway_alerts += 1;
    company.wait(minutes(3 * 60)).await;
    watch.expect(Some(AlertCode::GatewaySilent)).await?;
    sign_in(company, switch, 1).await?;
    watch.expect(None).await
}

async fn work(company: &mut Company, switch: &Nas, watch: &mut Watch, rounds: u32) -> Result<()> {
    for _ in 0..rounds {
        company.wait(minutes(5)).await;
        watch.expect(None).await?;
        sign_in(company, switch, SCANNERS).await?;
    }
    Ok(())
}

pub(super) async fn sign_in(company: &mut Company, switch: &Nas, count: usize) -> Result<()> {
    let questions: Vec<_> = (0..count).map(|_| Question::login(SCANNER, PASSWORD)).collect();
    for answer in switch.ask_all(&questions).await {
        ensure!(answer.code == Accepted, "a scanner is denied: {}", company.at.last_reason().await);
        company.model.ledger.scanner_sign_ins.push(clock::now());
    }
    Ok(())
}

/// The first call adds the switch and the scanners' account.
pub(super) async fn switch(company: &mut Company) -> Result<Nas> {
    if let Some(switch) = &company.switch {
        return Ok(switch.clone());
    }
    company.at.user(SCANNER).with_password(PASSWORD).await;
    let adding = company.at.client_with(WAREHOUSE, |policy| {
        policy.first_factor = text("local");
        policy.second_factor = text("none");
    });
    let switch = adding.await;
    company.file.update(&company.at, "applications", WAREHOUSE).await?;
    Ok(company.switch.insert(switch).clone())
}
