//! Large answers between nodes.
//!
//! The traffic of 10,000 gateways is megabytes of JSON: more than a node accepts in an answer, and slow
//! between sites. So such an answer is compressed, and travels as one text.

use std::io;
use std::time::Duration;

use data_encoding::BASE64;
use flate2::Compression;
use flate2::read::{DeflateDecoder, DeflateEncoder};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use watchword_cluster::off_thread;
use watchword_core::node::NodeId;

use super::peer::NodeTask;
use crate::Caller;

/// The answer for [`Caller::query_packed`].
pub async fn pack(answer: impl Serialize + Send + 'static) -> serde_json::Result<Value> {
    let packing = off_thread(move || -> io::Result<Value> {
        let json = serde_json::to_vec(&answer)?;
        let packed = read_all(DeflateEncoder::new(json.as_slice(), Compression::fast()))?;
        Ok(Value::String(BASE64.encode(&packed)))
    });
    packing.await.flatten().map_err(serde_json::Error::io)
}

fn unpack<T: DeserializeOwned>(text: &str) -> io::Result<T> {
    let packed = BASE64.decode(text.as_bytes()).map_err(io::Error::other)?;
    Ok(serde_json::from_slice(&read_all(DeflateDecoder::new(packed.as_slice()))?)?)
}

fn read_all(mut reader: impl io::Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    reader.read_to_end(&mut bytes)?;
    Ok(bytes)
}

impl Caller {
    /// As [`Self::query_if_up`], for a task whose answer is [packed](pack).
    pub async fn query_packed<T: DeserializeOwned + Send + 'static>(
        &self,
        node: NodeId,
        task: NodeTask,
        timeout: Duration,
    ) -> Option<T> {
        let text: String = self.query_if_up(node, task, timeout).await?;
        let answer = off_thread(move || unpack(&text)).await.flatten();
        answer.inspect_err(|error| tracing::warn!(node, %error, "cannot read a node's answer")).ok()
    }
}
