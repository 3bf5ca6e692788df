//! Recordings: administrators can replace the built-in texts of calls by their own.

use std::io::Cursor;

use data_encoding::BASE64;
use hound::{SampleFormat, WavReader, WavSpec};
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, RecordingView};
use watchword_base::compiled_here;
use watchword_core::command::{PutRecording, RemoveRecording};
use watchword_core::limits::RECORDING_BYTES_MAX;
use watchword_core::recording::{Prompt, PromptKey, Recording};
use watchword_delivery::in_mu_law;

use crate::Providers;

#[compiled_here]
impl Handler<api::PutRecording> for Providers {
    async fn handle(&self, caller: &Caller, op: api::PutRecording) -> Result<RecordingView> {
        let spec = op.body;
        let spoken = spoken(&spec.language, &spec.prompt)?;
        let file = BASE64.decode(spec.wav.as_bytes());
        let file = file.map_err(|_| AdminError::field("wav", "the file is not base64-encoded"))?;
        let sound = Recording::new(read_wav(&file)?);
        caller.propose(PutRecording { spoken, sound: sound.clone() }.into()).await?;
        Ok(view(spoken, &sound))
    }
}

#[compiled_here]
impl Handler<api::ListRecordings> for Providers {
    async fn handle(&self, caller: &Caller, _: api::ListRecordings) -> Result<Vec<RecordingView>> {
        let state = caller.state_for(api::ListRecordings::NEEDS).await?;
        Ok(state.recordings().map(|(spoken, sound)| view(spoken, sound)).collect())
    }
}

/// Removes a recording. Calls use the built-in one again.
#[compiled_here]
impl Handler<api::RemoveRecording> for Providers {
    async fn handle(&self, caller: &Caller, op: api::RemoveRecording) -> Result<()> {
        let spoken = spoken(&op.language, &op.prompt)?;
        caller.propose(RemoveRecording { spoken }.into()).await
    }
}

fn spoken(language: &str, prompt: &str) -> Result<PromptKey> {
    let language = language.parse();
    let language = language.map_err(|error| AdminError::invalid(format!("{error}")))?;
    let prompt = Prompt::parse(prompt).ok_or_else(|| {
        let known = Prompt::ALL.map(Prompt::name).join(", ");
        AdminError::invalid(format!("unknown voice prompt {prompt:?}; valid prompts: {known}"))
    })?;
    Ok((language, prompt))
}

fn view((language, prompt): PromptKey, sound: &Recording) -> RecordingView {
    let (prompt, language) = (prompt.name().to_owned(), language.to_string());
    RecordingView { prompt, language, milliseconds: sound.as_ref().len() / 8 }
}

/// A WAV file in the form that phones use.
fn read_wav(file: &[u8]) -> Result<Vec<u8>> {
    let malformed =
        |error: hound::Error| AdminError::field("wav", format!("not a valid WAV file: {error}"));
    let reader = WavReader::new(Cursor::new(file)).map_err(malformed)?;
    let telephone = WavSpec {
        channels: 1,
        sample_rate: 8_000,
        bits_per_sample: 16,
        sample_format: SampleFormat::Int,
    };
    if reader.spec() != telephone {
        let WavSpec { channels, sample_rate, bits_per_sample, .. } = reader.spec();
        return Err(AdminError::field(
            "wav",
            format!(
                "the recording must be 8000 Hz, 16-bit mono, but this file is {sample_rate} Hz, \
                 {bits_per_sample}-bit, {channels}-channel; convert it with: sox IN.wav -r 8000 \
                 -c 1 -b 16 OUT.wav"
            ),
        ));
    }
    // One sample more than allowed is enough to refuse the file.
    let samples = reader.into_samples().take(RECORDING_BYTES_MAX + 1);
    samples.map(|sample| sample.map(in_mu_law)).collect::<Result<_, _>>().map_err(malformed)
}

#[cfg(test)]
mod tests {
    use hound::WavWriter;
    use proptest::prelude::*;

    use super::*;

    fn wav(sample_rate: u32, samples: &[i16]) -> Vec<u8> {
        let spec = WavSpec {
            channels: 1,
            sample_rate,
            bits_per_sample: 16,
            sample_format: SampleFormat::Int,
        };
        let mut file = Cursor::new(Vec::new());
        let mut writer = WavWriter::new(&mut file, spec).expect("begins");
        samples.iter().for_each(|sample| writer.write_sample(*sample).expect("writes"));
        writer.finalize().expect("ends");
        file.into_inner()
    }

    #[test]
    fn a_recording_is_kept_as_telephones_have_it() {
        assert_eq!(
            read_wav(&wav(8_000, &[0, i16::MAX, i16::MIN])).expect("reads"),
            [0xff, 0x80, 0]
        );
        let error = read_wav(&wav(44_100, &[0])).expect_err("another pace").to_string();
        assert!(error.contains("this file is 44100 Hz, 16-bit, 1-channel;"), "{error}");
        assert!(read_wav(b"RIFF").is_err());
    }

    proptest! {
        #[test]
        fn no_file_makes_it_panic(
            tail in proptest::collection::vec(any::<u8>(), 0..200),
            kept in 0..60_usize,
        ) {
            let mut file = wav(8_000, &[1, 2, 3]);
            file.truncate(kept);
            file.extend(tail);
            let _ = read_wav(&file);
        }
    }
}
