//! A child process. Tests can wait for its output, and it never runs longer than its test.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::process::{Child, ChildStdin, Command, ExitStatus, Stdio};
use std::sync::{Arc, Condvar, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

/// The longest time that a test waits for one event. Long work must consist of several.
pub const DEADLINE: Duration = Duration::from_secs(60);

/// Pauses between two looks at something that sends no event. Without the pause, a test that waits takes
/// a core from the nodes that it waits for. Returns `false` once the [`DEADLINE`] has passed.
pub fn may_look_again(begun: Instant) -> bool {
    let waited = begun.elapsed();
    thread::park_timeout((waited / 4).clamp(Duration::from_millis(2), Duration::from_millis(100)));
    waited < DEADLINE
}

/// A running child. When this is dropped, it is killed with all processes that it has started.
pub struct Process {
    name: String,
    child: Child,
    stdin: Option<ChildStdin>,
    stdout: Lines,
    stderr: Lines,
}

/// The lines of one stream that have arrived so far.
#[derive(Clone)]
struct Lines {
    read: Arc<(Mutex<Text>, Condvar)>,
}

#[derive(Default)]
struct Text {
    lines: Vec<String>,
    ended: bool,
}

impl Process {
    /// Starts `command`. The test has all of its streams.
    pub fn spawn(name: &str, command: &mut Command) -> Self {
        let mut child = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap_or_else(|error| panic!("{name} does not start: {error}"));
        let stdout = Lines::read(child.stdout.take().expect("piped"));
        let stderr = Lines::read(child.stderr.take().expect("piped"));
        Self { name: name.to_owned(), stdin: child.stdin.take(), child, stdout, stderr }
    }

    /// Writes to standard input. It is no error if the child has stopped reading.
    pub fn write(&mut self, text: &str) {
        let stdin = self.stdin.as_mut().expect("standard input is open");
        _ = stdin.write_all(text.as_bytes()).and_then(|()| stdin.flush());
    }

    /// Closes standard input.
    pub fn end_input(&mut self) {
        self.stdin = None;
    }

    /// Waits for a line of standard output in which `find` finds something.
    pub fn wait_for_output<T>(&self, what: &str, find: impl Fn(&str) -> Option<T>) -> T {
        self.wait_in(&self.stdout, what, |lines| lines.iter().find_map(|line| find(line)))
    }

    /// Waits for a line of standard error in which `find` finds something.
    pub fn wait_for_error<T>(&self, what: &str, find: impl Fn(&str) -> Option<T>) -> T {
        self.wait_in(&self.stderr, what, |lines| lines.iter().find_map(|line| find(line)))
    }

    /// Waits until `count` lines of standard error contain `words`.
    pub fn wait_for_errors(&self, words: &str, count: usize) {
        let found = |lines: &[String]| lines.iter().filter(|line| line.contains(words)).count();
        self.wait_in(&self.stderr, words, |lines| (found(lines) >= count).then_some(()));
    }

    /// Waits until `holds` is true for the lines of standard output so far.
    pub fn wait_for_lines(&self, what: &str, holds: impl Fn(&[String]) -> bool) {
        self.wait_in(&self.stdout, what, |lines| holds(lines).then_some(()));
    }

    /// Waits for the end of a process that may take long. It fails only if no line of standard
    /// output comes for the [`DEADLINE`].
    pub fn wait_while_it_prints(&mut self) -> ExitStatus {
        let mut seen = 0;
        while let Some(count) =
            self.stdout.wait(|text| Some(text.lines.len()).filter(|count| *count > seen))
        {
            seen = count;
        }
        assert!(self.stdout.has_ended(), "{} makes no progress; it said:\n{self}", self.name);
        self.wait()
    }

    fn wait_in<T>(&self, lines: &Lines, what: &str, find: impl Fn(&[String]) -> Option<T>) -> T {
        let found = lines.wait(|text| find(&text.lines));
        found.unwrap_or_else(|| panic!("{} never says {what}; it said:\n{self}", self.name))
    }

    /// Returns standard output so far.
    pub fn output(&self) -> String {
        self.stdout.text()
    }

    /// Returns standard error so far.
    pub fn errors(&self) -> String {
        self.stderr.text()
    }

    /// Waits until a program listens at `address`.
    pub fn wait_for_listener(&self, address: SocketAddr) {
        let begun = Instant::now();
        while TcpStream::connect(address).is_err() {
            assert!(may_look_again(begun), "nobody listens at {address}\n{self}");
        }
    }

    /// Waits until a program receives datagrams at `address`.
    pub fn wait_for_datagrams(&self, address: SocketAddr) {
        let begun = Instant::now();
        let port = format!(":{:04X} ", address.port());
        while !std::fs::read_to_string("/proc/net/udp").expect("Linux").contains(&port) {
            assert!(may_look_again(begun), "nobody receives at {address}\n{self}");
        }
    }

    /// Returns the id of the process.
    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// Sends a signal by its name, such as `TERM`. After `STOP`, the process stands still.
    pub fn signal(&self, signal: &str) {
        let kill = format!("kill -{signal} {}", self.child.id());
        let sent = Command::new("sh").args(["-c", &kill]).status().expect("sh runs");
        assert!(sent.success(), "{} cannot be signalled", self.name);
        // One thread takes the signal and stops the others. On a busy machine they go on meanwhile.
        let begun = Instant::now();
        while signal == "STOP" && !self.is_stopped() {
            assert!(may_look_again(begun), "{} does not stop", self.name);
        }
    }

    /// Whether each thread of the process is stopped.
    fn is_stopped(&self) -> bool {
        let threads = std::fs::read_dir(format!("/proc/{}/task", self.child.id()));
        // A thread that has just ended has no status any more.
        let status =
            |thread: std::fs::DirEntry| std::fs::read_to_string(thread.path().join("status"));
        let mut all = threads.expect("the process exists").flatten().flat_map(status);
        all.all(|status| status.contains("(stopped)") || status.contains("(tracing stop)"))
    }

    /// From now on, no file of the process can grow beyond this many bytes. Every write beyond
    /// that fails, and ends a process that does not handle this.
    pub fn limit_files(&self, bytes: u64) {
        let (id, size) = (self.child.id().to_string(), format!("--fsize={bytes}"));
        let limited = Command::new("prlimit").args(["--pid", &id, &size]).status();
        assert!(limited.expect("prlimit runs").success(), "{} cannot be limited", self.name);
    }

    /// Kills the process without warning, like a power cut or the kernel.
    pub fn kill(&mut self) {
        _ = self.child.kill();
        _ = self.child.wait();
    }

    /// Waits until the process has ended, and until all of its output has arrived.
    pub fn wait(&mut self) -> ExitStatus {
        for lines in [&self.stdout, &self.stderr] {
            let ended = lines.wait(|text| text.ended.then_some(()));
            assert!(ended.is_some(), "{} does not end; it said:\n{self}", self.name);
        }
        // A child that has closed both streams is about to end.
        self.child.wait().expect("the child is ours")
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // Once the child is reaped, its id may be another process's.
        let is_running = matches!(self.child.try_wait(), Ok(None));
        let started = if is_running { descendants(self.child.id()) } else { Vec::new() };
        self.kill();
        for id in started.into_iter().filter_map(|id| Pid::from_raw(id.try_into().ok()?)) {
            // It may have ended with its parent.
            _ = kill_process(id, Signal::KILL);
        }
        if thread::panicking() {
            eprintln!("{} said:\n{self}", self.name);
        }
    }
}

/// The processes that `parent` has started, and theirs. A browser leaves its process group, so a
/// signal to the group would miss it.
fn descendants(parent: u32) -> Vec<u32> {
    let mut parents = Vec::new();
    for entry in std::fs::read_dir("/proc").expect("Linux").flatten() {
        let Some(id) = entry.file_name().to_str().and_then(|id| id.parse::<u32>().ok()) else {
            continue;
        };
        let status = std::fs::read_to_string(entry.path().join("status")).unwrap_or_default();
        let parent = status.lines().find_map(|line| line.strip_prefix("PPid:\t")?.parse().ok());
        parents.extend(parent.map(|parent: u32| (id, parent)));
    }
    let (mut found, mut left) = (Vec::new(), vec![parent]);
    while let Some(next) = left.pop() {
        let children = parents.iter().filter(|(_, parent)| *parent == next).map(|(id, _)| *id);
        found.extend(children.clone());
        left.extend(children);
    }
    found
}

impl std::fmt::Display for Process {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        for (stream, lines) in [("output", &self.stdout), ("errors", &self.stderr)] {
            writeln!(f, "--- {stream}\n{}", lines.text())?;
        }
        Ok(())
    }
}

impl Lines {
    /// Reads `stream` to its end in a thread, so that the child never has to wait for the test.
    fn read(stream: impl Read + Send + 'static) -> Self {
        let lines = Self { read: Arc::default() };
        let read = lines.read.clone();
        thread::spawn(move || {
            let (text, changed) = &*read;
            for line in BufReader::new(stream).split(b'\n').map_while(Result::ok) {
                let line = String::from_utf8_lossy(&line).into_owned();
                text.lock().expect("no reader panics").lines.push(line);
                changed.notify_all();
            }
            text.lock().expect("no reader panics").ended = true;
            changed.notify_all();
        });
        lines
    }

    /// Waits until `find` finds something, the stream ends or the time is up.
    fn wait<T>(&self, find: impl Fn(&Text) -> Option<T>) -> Option<T> {
        let (text, changed) = &*self.read;
        let begun = Instant::now();
        let mut text = text.lock().expect("no reader panics");
        loop {
            if let Some(found) = find(&text) {
                return Some(found);
            }
            let left = DEADLINE.checked_sub(begun.elapsed()).filter(|_| !text.ended)?;
            text = changed.wait_timeout(text, left).expect("no reader panics").0;
        }
    }

    fn has_ended(&self) -> bool {
        self.read.0.lock().expect("no reader panics").ended
    }

    fn text(&self) -> String {
        self.read.0.lock().expect("no reader panics").lines.join("\n")
    }
}
