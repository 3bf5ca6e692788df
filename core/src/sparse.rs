//! A field that has its default value in most records, of which there may be millions.

use std::fmt;
use std::ops::{Deref, DerefMut};

/// A `T` that takes only the room of a pointer while it has its default value.
#[derive(Clone, Default)]
pub struct Sparse<T>(Option<Box<T>>);

/// A type whose default value all records can share.
pub trait SharedDefault: Default + PartialEq + 'static {
    /// Equal to [`Default::default`].
    fn shared() -> &'static Self;
}

impl<T> Sparse<T> {
    /// Puts the default value back.
    pub fn clear(&mut self) {
        self.0 = None;
    }
}

impl<T: SharedDefault> From<T> for Sparse<T> {
    fn from(value: T) -> Self {
        Self((value != *T::shared()).then(|| Box::new(value)))
    }
}

impl<T: SharedDefault> Deref for Sparse<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.0.as_deref().unwrap_or_else(|| T::shared())
    }
}

impl<T: SharedDefault> DerefMut for Sparse<T> {
    fn deref_mut(&mut self) -> &mut T {
        self.0.get_or_insert_default()
    }
}

impl<T: SharedDefault> PartialEq for Sparse<T> {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl<T: SharedDefault + Eq> Eq for Sparse<T> {}

impl<T: SharedDefault + fmt::Debug> fmt::Debug for Sparse<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        T::fmt(self, f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::user::Profile;

    #[test]
    fn only_the_value_counts_and_the_default_takes_no_memory() {
        let mut profile = Sparse::from(Profile::default());
        assert!(profile.0.is_none());
        profile.mail = "jo@example.org".into();
        assert_ne!(profile, Sparse::default());
        profile.mail = "".into();
        assert_eq!(profile, Sparse::default());
    }
}
