//! The records that a replay of the journal makes. They may be millions, so they wait in a nameless file.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufReader, BufWriter, Read, Seek, SeekFrom, Write};
use std::path::Path;

use watchword_core::history::EncodedRecord;

/// Records in order, each after its length.
pub struct RecordSpool {
    file: BufWriter<File>,
    length: u64,
    /// The offsets of the first record, and of each that begins a segment.
    starts: BTreeMap<u64, u64>,
}

impl RecordSpool {
    /// An empty one in `directory`.
    pub fn in_directory(directory: &Path) -> io::Result<Self> {
        let file = BufWriter::new(tempfile::tempfile_in(directory)?);
        Ok(Self { file, length: 0, starts: BTreeMap::new() })
    }

    /// Adds the next records.
    pub fn add(&mut self, records: Vec<EncodedRecord>) -> io::Result<()> {
        for EncodedRecord { number, begins_segment, bytes } in records {
            if begins_segment || self.starts.is_empty() {
                self.starts.insert(number, self.length);
            }
            let length = u32::try_from(bytes.len()).map_err(io::Error::other)?;
            self.file.write_all(&length.to_be_bytes())?;
            self.file.write_all(&bytes)?;
            self.length += size_of::<u32>() as u64 + u64::from(length);
        }
        Ok(())
    }

    /// Whether it has the segment that begins with the record `first`.
    pub(super) fn has(&self, first: u64) -> bool {
        self.starts.contains_key(&first)
    }

    /// The records of the segment from `first` up to `end`.
    pub(super) fn read(&mut self, first: u64, end: u64) -> io::Result<Vec<Vec<u8>>> {
        let offset = self.starts.get(&first).ok_or(io::ErrorKind::NotFound)?;
        self.file.seek(SeekFrom::Start(*offset))?;
        let mut input = BufReader::new(self.file.get_ref());
        let mut records = Vec::new();
        for _ in first..end {
            let mut length = [0; size_of::<u32>()];
            input.read_exact(&mut length)?;
            let mut record = vec![0; u32::from_be_bytes(length) as usize];
            input.read_exact(&mut record)?;
            records.push(record);
        }
        self.file.seek(SeekFrom::End(0))?;
        Ok(records)
    }
}
