//! Reads a filter, by recursive descent over the grammar in figure 1 of RFC 7644.

use serde_json::Value;

use super::{Comparison, Filter, instant};
use crate::error::{ScimError, ScimResult};
use crate::path::AttributePath;
use crate::schema::{Attribute, DataType, ResourceType};
use crate::value::boolean;

/// Longest filter, in bytes. Each resource may be compared with all of it.
const BYTES_MAX: usize = 8 * 1024;
/// Brackets inside each other. The limit protects the stack.
const DEPTH_MAX: usize = 16;

/// Where the names of attributes are looked up.
#[derive(Clone, Copy)]
pub(super) enum Scope<'a> {
    Resource(&'a ResourceType),
    Values(&'static Attribute),
}

pub(super) struct Parser<'a> {
    rest: &'a str,
    depth: usize,
}

impl<'a> Parser<'a> {
    pub(super) fn parse(text: &'a str, scope: Scope<'_>) -> ScimResult<Filter> {
        if text.len() > BYTES_MAX {
            return Err(ScimError::invalid_filter(format!("the filter exceeds {BYTES_MAX} bytes")));
        }
        let mut parser = Self { rest: text, depth: 0 };
        let filter = parser.or(scope)?;
        match parser.rest.trim().is_empty() {
            true => Ok(filter),
            false => Err(parser.expected("`and`, `or` or the end of the filter")),
        }
    }

    fn or(&mut self, scope: Scope<'_>) -> ScimResult<Filter> {
        let mut all = vec![self.and(scope)?];
        while self.keyword("or") {
            all.push(self.and(scope)?);
        }
        Ok(joined(all, Filter::Or))
    }

    fn and(&mut self, scope: Scope<'_>) -> ScimResult<Filter> {
        let mut all = vec![self.term(scope)?];
        while self.keyword("and") {
            all.push(self.term(scope)?);
        }
        Ok(joined(all, Filter::And))
    }

    fn term(&mut self, scope: Scope<'_>) -> ScimResult<Filter> {
        let is_negated = self.keyword("not");
        if self.symbol('(') {
            let inner = self.enclosed(scope, ')')?;
            return Ok(if is_negated { Filter::Not(Box::new(inner)) } else { inner });
        }
        if is_negated {
            return Err(self.expected("`(` after `not`"));
        }
        let path = self.path(scope)?;
        if !self.symbol('[') {
            return self.condition(path);
        }
        let scope = Scope::Values(path.attribute);
        let mut inner = self.enclosed(scope, ']')?;
        // Entra ID goes on after the bracket: emails[type eq "work"].value eq "…"
        if self.symbol('.') {
            let sub = self.path(scope)?;
            inner = Filter::And(vec![inner, self.condition(sub)?]);
        }
        Ok(Filter::Within(path, Box::new(inner)))
    }

    /// What follows an opening bracket, up to `close`.
    fn enclosed(&mut self, scope: Scope<'_>, close: char) -> ScimResult<Filter> {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            let reason = format!("the filter exceeds {DEPTH_MAX} nesting levels");
            return Err(ScimError::invalid_filter(reason));
        }
        let inner = self.or(scope)?;
        self.depth -= 1;
        if self.symbol(close) { Ok(inner) } else { Err(self.expected(&format!("`{close}`"))) }
    }

    fn path(&mut self, scope: Scope<'_>) -> ScimResult<AttributePath> {
        let name = self.word().ok_or_else(|| self.expected("an attribute name"))?;
        let (path, owner) = match scope {
            Scope::Resource(kind) => (AttributePath::parse(name, kind), kind.name),
            Scope::Values(of) => (of.sub_attribute(name).map(AttributePath::of), of.name),
        };
        path.ok_or_else(|| {
            ScimError::invalid_filter(format!("{owner} has no attribute {name:?}; see /Schemas"))
        })
    }

    /// The operator and the value that follow an attribute.
    fn condition(&mut self, path: AttributePath) -> ScimResult<Filter> {
        if self.keyword("pr") {
            return Ok(Filter::Present(path));
        }
        let operators = [
            ("eq", Comparison::Equal),
            ("ne", Comparison::Equal),
            ("co", Comparison::Contains),
            ("sw", Comparison::StartsWith),
            ("ew", Comparison::EndsWith),
            ("gt", Comparison::Greater),
            ("ge", Comparison::GreaterOrEqual),
            ("lt", Comparison::Less),
            ("le", Comparison::LessOrEqual),
        ];
        let found = operators.into_iter().find(|(word, _)| self.keyword(word));
        let (word, comparison) = found.ok_or_else(|| self.expected("an operator such as `eq`"))?;
        let filter = match self.literal()? {
            Value::Null if comparison == Comparison::Equal => {
                Filter::Not(Box::new(Filter::Present(path)))
            }
            value => compare(path, comparison, value)?,
        };
        Ok(if word == "ne" { Filter::Not(Box::new(filter)) } else { filter })
    }

    /// A string in JSON, or a bare word. Microsoft's manual shows strings without quotation marks.
    fn literal(&mut self) -> ScimResult<Value> {
        self.rest = self.rest.trim_start();
        if !self.rest.starts_with('"') {
            let word = self.word().ok_or_else(|| self.expected("a value"))?;
            return Ok(if word.eq_ignore_ascii_case("null") { Value::Null } else { word.into() });
        }
        let mut strings = serde_json::Deserializer::from_str(self.rest).into_iter::<String>();
        let text = strings.next().and_then(Result::ok);
        let text = text.ok_or_else(|| self.expected("a JSON string"))?;
        self.rest = self.rest.get(strings.byte_offset()..).unwrap_or_default();
        Ok(text.into())
    }

    /// The next word, and what follows it.
    fn peek(&self) -> (&'a str, &'a str) {
        let text = self.rest.trim_start();
        let end = text.find(|letter: char| letter.is_whitespace() || "()[]\"".contains(letter));
        text.split_at(end.unwrap_or(text.len()))
    }

    fn word(&mut self) -> Option<&'a str> {
        let (word, rest) = self.peek();
        self.rest = rest;
        (!word.is_empty()).then_some(word)
    }

    /// Skips the next word if it is this one.
    fn keyword(&mut self, keyword: &str) -> bool {
        self.peek().0.eq_ignore_ascii_case(keyword) && self.word().is_some()
    }

    /// Skips the next character if it is this one.
    fn symbol(&mut self, symbol: char) -> bool {
        let rest = self.rest.trim_start().strip_prefix(symbol);
        self.rest = rest.unwrap_or(self.rest);
        rest.is_some()
    }

    fn expected(&self, what: &str) -> ScimError {
        ScimError::invalid_filter(match self.rest.trim() {
            "" => format!("unexpected end of filter; expected {what}"),
            rest => format!("invalid filter: expected {what} at {rest:?}"),
        })
    }
}

fn joined(all: Vec<Filter>, join: fn(Vec<Filter>) -> Filter) -> Filter {
    <[Filter; 1]>::try_from(all).map_or_else(join, |[only]| only)
}

/// A comparison whose value fits its attribute.
fn compare(path: AttributePath, comparison: Comparison, value: Value) -> ScimResult<Filter> {
    // A complex attribute stands for its `value`, as in: members eq "…"
    let path = path.clone().descend("value").unwrap_or(path);
    let (value, expected) = match path.attribute.kind {
        DataType::Text | DataType::Reference(_) => (value.is_string().then_some(value), "a string"),
        DataType::Boolean => {
            let value = boolean(&value).filter(|_| comparison == Comparison::Equal);
            (value.map(Value::Bool), "true or false, using `eq` or `ne`")
        }
        DataType::Time => {
            let is_time = value.as_str().and_then(instant).is_some();
            (is_time.then_some(value), "a UTC time, such as \"2027-01-31T08:00:00Z\"")
        }
        DataType::Complex(_) => (None, "a sub-attribute"),
    };
    let name = path.attribute.name;
    let wrong =
        || ScimError::invalid_filter(format!("invalid comparison for {name}; expected {expected}"));
    Ok(Filter::Compare(path, comparison, value.ok_or_else(wrong)?))
}
