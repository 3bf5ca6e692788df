//! Finds the last whole record when the archive is opened, and cuts off what a crash has left
//! behind it.
//!
//! Only what was not durable can have suffered. So this reads the last piece, and those before it
//! only if there was no sync since. What is cut off comes again: the caller appends it, or other
//! nodes fill the gap.

use std::sync::Arc;

use crate::chain::{Chain, Tail};
use crate::erase::is_unfinished;
use crate::files::Files;
use crate::piece::{MAIN, Pages, Piece, PieceBytes, survey};
use crate::sync_mark::SyncMark;
use crate::{Error, index};

/// Opens the chain before the first gap, and those that are kept aside, in order.
pub(crate) fn recover(files: &Files) -> Result<(Chain, Vec<Chain>), Error> {
    let names = files.names()?;
    let mut pieces: Vec<Piece> = names.iter().filter_map(|name| Piece::named(name)).collect();
    pieces.sort_by_key(|piece| (piece.chain, piece.first));
    let later = pieces.split_off(pieces.partition_point(|piece| piece.chain == MAIN));
    for name in names.iter().filter(|name| is_unfinished(name)) {
        files.remove(name)?;
    }
    for first in names.iter().filter_map(|name| index::named(name)) {
        if pieces.binary_search_by_key(&first, |piece| piece.first).is_err() {
            files.remove(&index::name(first))?;
        }
    }
    let synced = SyncMark::read(files)?;
    let main = recover_chain(files, pieces, synced.main, MAIN)?;
    let mut chains: Vec<&[Piece]> = later.chunk_by(|one, next| one.chain == next.chain).collect();
    chains.sort_by_key(|pieces| pieces.first().map(|piece| piece.first));
    let mut aside: Vec<Chain> = Vec::new();
    for pieces in chains {
        let id = pieces.first().map_or(MAIN, |piece| piece.chain);
        let mut chain = recover_chain(files, pieces.to_vec(), synced.aside, id)?;
        if chain.end > aside.last().unwrap_or(&main).end {
            aside.push(chain);
        } else {
            // A crash has interrupted the removal of what had joined the rest.
            remove_behind(files, Arc::make_mut(&mut chain.pieces), 0)?;
        }
    }
    files.sync_names()?;
    // Somebody may have removed files. Records that are written in their place are not durable yet.
    let aside_end = aside.last().map_or(0, |aside| aside.end);
    let there = SyncMark { main: synced.main.min(main.end), aside: synced.aside.min(aside_end) };
    if there != synced {
        there.write(files, true)?;
    }
    Ok((main, aside))
}

fn recover_chain(
    files: &Files,
    mut pieces: Vec<Piece>,
    durable: u64,
    id: u32,
) -> Result<Chain, Error> {
    while !pieces.is_empty() {
        let mut at = pieces.partition_point(|piece| piece.first <= durable).saturating_sub(1);
        let mut tail = None;
        while let Some(piece) = pieces.get(at) {
            tail = cut_off(files, piece)?;
            at += 1;
            let end = tail.as_ref().map(|tail| end_of(piece, tail));
            if end.is_none() || pieces.get(at).map(|next| next.first) != end {
                break;
            }
        }
        remove_behind(files, &mut pieces, at)?;
        match (tail, pieces.last()) {
            (Some(tail), Some(last)) if tail.end.records > 0 || at == 1 => {
                // What was read came from the disk, so it is durable.
                let end = end_of(last, &tail);
                // It may have been complete already, and have an index.
                files.remove(&index::name(last.first))?;
                let (pieces, tail) = (Arc::new(pieces), Some(tail));
                return Ok(Chain { pieces, end, durable: end, indexed: 0, tail, id });
            }
            _ => remove_behind(files, &mut pieces, at - 1)?,
        }
    }
    Ok(Chain::empty(0, id))
}

/// Removes the pieces from `at` on, the last one first: a crash in between leaves no hole.
pub(crate) fn remove_behind(
    files: &Files,
    pieces: &mut Vec<Piece>,
    at: usize,
) -> Result<(), Error> {
    while pieces.len() > at
        && let Some(last) = pieces.last()
    {
        last.remove(files)?;
        pieces.pop();
    }
    Ok(())
}

fn end_of(piece: &Piece, tail: &Tail) -> u64 {
    piece.first.saturating_add(u64::from(tail.end.records))
}

/// Shortens a piece to its whole records. Returns `None` if not even its beginning is whole.
fn cut_off(files: &Files, piece: &Piece) -> Result<Option<Tail>, Error> {
    let file = files.open(&piece.name())?;
    file.settle()?;
    let bytes = PieceBytes::of_file(file)?;
    if !bytes.belong_to(piece)? {
        return Ok(None);
    }
    let length = bytes.length();
    let (mut places, mut end) = survey(&bytes)?;
    let mut pages = Pages::new(bytes, piece.first, places.clone(), end);
    for number in piece.first..pages.end() {
        match pages.record(number) {
            Ok(_) => {}
            Err(Error::Damaged { .. }) => {
                end = pages.place(number).unwrap_or(end);
                break;
            }
            Err(error) => return Err(error),
        }
    }
    places.retain(|place| place.records < end.records);
    let file = files.open(&piece.name())?;
    if end.bytes < length {
        file.cut(u64::from(end.bytes))?;
        file.sync()?;
    }
    Ok(Some(Tail { file, written: end.bytes, buffer: Vec::new(), places, end }))
}
