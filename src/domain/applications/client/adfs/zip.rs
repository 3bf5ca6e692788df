//! Writes a few small files into a zip archive, without compression (APPNOTE.TXT, section 4.3).

use std::num::TryFromIntError;

/// The version of the format that a reader needs.
const VERSION: u16 = 20;
/// 1 January 2020 as a date of MS-DOS. A fixed date keeps equal archives equal.
const DATE: u16 = (40 << 9) | (1 << 5) | 1;

/// An archive with these files, each with its name in ASCII. Fails if they are too large for it.
pub(super) fn archive(files: &[(&str, &str)]) -> Result<Vec<u8>, TryFromIntError> {
    let (mut out, mut directory) = (Vec::<u8>::new(), Vec::<u8>::new());
    for (name, content) in files {
        let size = u32::try_from(content.len())?.to_le_bytes();
        let header = [
            &VERSION.to_le_bytes()[..],
            // Flags, method and time.
            &[0; 6],
            &DATE.to_le_bytes(),
            &crc32fast::hash(content.as_bytes()).to_le_bytes(),
            &size,
            &size,
            &u16::try_from(name.len())?.to_le_bytes(),
            // The length of the extra field.
            &[0; 2],
        ]
        .concat();
        directory.extend(b"PK\x01\x02");
        directory.extend(VERSION.to_le_bytes());
        directory.extend(&header);
        // The length of the comment, the disk and the attributes.
        directory.extend([0_u8; 10]);
        directory.extend(u32::try_from(out.len())?.to_le_bytes());
        directory.extend(name.bytes());
        out.extend(b"PK\x03\x04");
        out.extend(header);
        out.extend(name.bytes().chain(content.bytes()));
    }
    let (count, start) = (u16::try_from(files.len())?.to_le_bytes(), u32::try_from(out.len())?);
    let size = u32::try_from(directory.len())?;
    out.extend(directory);
    // The end of the directory: two numbers of disks first, and the length of a comment last.
    out.extend(b"PK\x05\x06\0\0\0\0");
    out.extend([&count[..], &count, &size.to_le_bytes(), &start.to_le_bytes(), &[0; 2]].concat());
    Ok(out)
}
