//! What an operation is, and the macro that declares one.

use bytes::Bytes;
use http::{Method, Request, Response};
use watchword_core::access::permission::Permission;

use crate::Influence;
use crate::openapi::OperationEntry;
use crate::wire::{AnswerFormat, InvalidRequest, RequestParts, UnexpectedAnswer};

/// The request of an operation, or why it cannot be written.
pub type EncodedRequest = Result<Request<Bytes>, InvalidRequest>;

/// Something that a caller can ask of a node. Its fields are the parameters of the path, the query
/// and the body. The macro `operations!` implements this trait.
///
/// Its methods are not generic, so serde's code for an operation is compiled once, in this crate. A call
/// of [`Operation::Format`] elsewhere would compile it again there.
pub trait Operation: Clone + Send + Sync + 'static {
    /// Its route, and who may call it.
    const DECLARATION: Declaration;
    /// What the caller gets.
    type Answer: Send + 'static;
    /// How that is sent over HTTP.
    type Format: AnswerFormat<Value = Self::Answer>;
    /// The [service](crate::service) that carries it out.
    type Service;

    /// The request that a client sends.
    ///
    /// # Errors
    /// When a value cannot be encoded.
    fn request(&self) -> EncodedRequest;

    /// Reads the request that a node has received.
    ///
    /// # Errors
    /// When a parameter or field is missing, unknown or malformed.
    fn read(request: &RequestParts<'_>) -> Result<Self, InvalidRequest>;

    /// The response that a node sends.
    ///
    /// # Errors
    /// When a value cannot be encoded.
    fn write_answer(answer: Self::Answer) -> serde_json::Result<Response<Bytes>>;

    /// Reads the response that a client has received.
    ///
    /// # Errors
    /// When it is not an answer of this operation.
    fn read_answer(response: Response<Bytes>) -> Result<Self::Answer, UnexpectedAnswer>;
}

/// Who may call an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Audience {
    /// Anybody, without a key or a session.
    Anybody,
    /// Anybody with a key or a session. The operation concerns only the caller.
    SignedIn,
    /// A caller who has this permission, for some users at least.
    Needs(Permission),
    /// The same, but only at the node's own socket. The path is not below [`SDK_PATH`](crate::SDK_PATH),
    /// and the OpenAPI document leaves the operation out.
    Local(Permission),
}

/// What is known of an operation apart from its types.
#[derive(Clone, Debug)]
pub struct Declaration {
    /// The name of its type.
    pub name: &'static str,
    /// What it does, in one line without a full stop.
    pub summary: &'static str,
    /// The heading under which the reference lists it.
    pub tag: &'static str,
    /// The HTTP method.
    pub method: Method,
    /// The path below [`SDK_PATH`](crate::SDK_PATH), with parameters in braces.
    pub path: &'static str,
    /// Who may call it.
    pub audience: Audience,
    /// Further permissions that the caller needs, besides that of the audience.
    pub also: &'static [Permission],
    /// Whose sign-ins it can influence. A test fails unless it is there, or the operation only reads.
    pub influence: Option<Influence>,
    /// Whether it may take longer than a proxy waits. It must then answer with the status 200 and
    /// JSON, because its answer may begin before the result is known.
    pub is_slow: bool,
    /// Whether it has a query.
    pub has_query: bool,
    /// Whether it has a body.
    pub has_body: bool,
    /// Its OpenAPI id, if that does not follow from its name. Else empty.
    pub(crate) released_id: &'static str,
    pub(crate) describe: fn(&mut OperationEntry<'_>),
}

impl Declaration {
    /// The permission that the caller needs.
    pub fn needs(&self) -> Option<Permission> {
        match self.audience {
            Audience::Anybody | Audience::SignedIn => None,
            Audience::Needs(permission) | Audience::Local(permission) => Some(permission),
        }
    }

    /// All permissions that the caller needs.
    pub fn permissions(&self) -> impl Iterator<Item = Permission> + use<> {
        self.needs().into_iter().chain(self.also.iter().copied())
    }

    /// Whether only the node's own socket serves it.
    pub fn is_local(&self) -> bool {
        matches!(self.audience, Audience::Local(_))
    }

    /// Whether it only reads.
    pub fn is_safe(&self) -> bool {
        self.method.is_safe()
    }

    /// Its id in the OpenAPI document. Generated clients name their functions after it.
    pub fn id(&self) -> String {
        if !self.released_id.is_empty() {
            return self.released_id.to_owned();
        }
        let letters = self.name.char_indices().flat_map(|(at, letter)| {
            let separator = (at > 0 && letter.is_ascii_uppercase()).then_some('_');
            separator.into_iter().chain([letter.to_ascii_lowercase()])
        });
        letters.collect()
    }
}

/// Does something with the operation `O`. [`visit_all`](crate::visit_all) takes a visitor only if it
/// implements this for every operation. So a server that lacks a handler does not compile.
pub trait Visit<O: Operation> {
    /// Called once.
    fn visit(&mut self);
}

/// Collects declarations.
impl<O: Operation> Visit<O> for Vec<Declaration> {
    fn visit(&mut self) {
        self.push(O::DECLARATION);
    }
}

/// The summary of an operation: its doc comment, without the full stop.
pub(crate) const fn summary(comment: &'static str) -> &'static str {
    let comment = comment.trim_ascii();
    match comment.as_bytes() {
        [.., b'.'] => comment.split_at(comment.len() - 1).0,
        _ => comment,
    }
}

/// Declares the operations of one module: a struct for each, which implements [`Operation`].
///
/// ```text
/// /// Refuse every login of a user.             the summary in the OpenAPI document
/// BlockUser: POST "/users/{user}/block" {
///     service: Users,                           only if it differs from that of the block
///     id: "block",                              only if a released id differs from the name
///     audience: Needs(HelpUsers),               see `Audience`
///     also: EditUsers,                          only if it needs further permissions
///     influence: NamedUsers,                    see `Influence`; a GET has none
///     slow: true,                               only if it may take minutes
///     path: { user: String },                   the compiler compares these with the path
///     query: DryRun,
///     body: Json<BlockSpec>,                    see `BodyFormat`
///     answer: Json<UserView>,                   see `AnswerFormat`
/// }
/// ```
macro_rules! operations {
    (tag: $tag:literal; service: $service:ident; $(
        $(#[doc = $doc:literal])+
        $name:ident: $method:ident $path:literal {
            $(service: $own_service:ident,)?
            $(id: $id:literal,)?
            audience: $audience:ident $(($needs:ident))?,
            $(also: $($also:ident)&+,)?
            $(influence: $influence:ident,)?
            $(slow: $slow:literal,)?
            $(path: { $($parameter:ident: $kind:ty),+ },)?
            $(query: $query:ty,)?
            $(body: $body:ty,)?
            answer: $answer:ty,
        }
    )+) => {
        $(
            $(#[doc = $doc])+
            #[doc = concat!("\n\n`", stringify!($method), " ", $path, "`")]
            #[derive(Clone)]
            pub struct $name {
                $($(
                    /// A parameter of the path.
                    pub $parameter: $kind,
                )+)?
                $(
                    /// The query.
                    pub query: $query,
                )?
                $(
                    /// The body.
                    pub body: <$body as $crate::wire::BodyFormat>::Value,
                )?
            }

            $(impl $name {
                /// The permission that the caller needs.
                pub const NEEDS: $crate::Permission = $crate::Permission::$needs;
            })?

            impl $crate::Operation for $name {
                const DECLARATION: $crate::Declaration = $crate::Declaration {
                    name: stringify!($name),
                    summary: $crate::operation::summary(concat!($($doc),+)),
                    tag: $tag,
                    method: http::Method::$method,
                    path: $path,
                    audience: $crate::Audience::$audience $(($crate::Permission::$needs))?,
                    also: &[$($($crate::Permission::$also),+)?],
                    influence: [$($crate::Influence::$influence)?].first().copied(),
                    is_slow: matches!([false $(, $slow)?], [.., true]),
                    has_query: !stringify!($($query)?).is_empty(),
                    has_body: !stringify!($($body)?).is_empty(),
                    released_id: concat!($($id)?),
                    describe: |entry| {
                        $($(entry.path_parameter::<$kind>(stringify!($parameter));)+)?
                        $(entry.query::<$query>();)?
                        $(<$body as $crate::wire::BodyFormat>::describe(entry);)?
                        <$answer as $crate::wire::AnswerFormat>::describe(entry);
                    },
                };
                type Answer = <$answer as $crate::wire::AnswerFormat>::Value;
                type Format = $answer;
                type Service = $crate::service::first!($($own_service)? $service);

                fn request(&self) -> $crate::EncodedRequest {
                    let path = format!(
                        $path $($(, $parameter = $crate::wire::percent_encoded(&self.$parameter))+)?
                    );
                    $crate::wire::RequestWriter::new(Self::DECLARATION, path)
                        $(.query::<$query>(&self.query)?)?
                        $(.body::<$body>(&self.body)?)?
                        .finish()
                }

                fn read(request: &$crate::RequestParts<'_>) -> Result<Self, $crate::InvalidRequest> {
                    request.refuse_unread_body(&Self::DECLARATION)?;
                    Ok(Self {
                        $($($parameter: request.path_parameter(stringify!($parameter))?,)+)?
                        $(query: request.query::<$query>()?,)?
                        $(body: <$body as $crate::wire::BodyFormat>::read(request.body)?,)?
                    })
                }

                fn write_answer(
                    answer: Self::Answer,
                ) -> serde_json::Result<http::Response<bytes::Bytes>> {
                    <$answer as $crate::wire::AnswerFormat>::write(answer)
                }

                fn read_answer(
                    response: http::Response<bytes::Bytes>,
                ) -> Result<Self::Answer, $crate::UnexpectedAnswer> {
                    <$answer as $crate::wire::AnswerFormat>::read(response)
                }
            }
        )+

        /// The operations of this module, for `visit_all`.
        pub(crate) mod list {
            use super::{$($name),+};

            /// A visitor of all of them.
            pub trait Visitor: $($crate::Visit<$name> +)+ {}

            impl<V: $($crate::Visit<$name> +)+> Visitor for V {}

            pub(crate) fn visit<V: Visitor>(visitor: &mut V) {
                $(<V as $crate::Visit<$name>>::visit(visitor);)+
            }
        }
    };
}
pub(crate) use operations;
