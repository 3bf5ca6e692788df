//! The attribute [`macro@compiled_here`]. Other crates get it from `watchword_base`.

use proc_macro::TokenStream;
use quote::ToTokens;
use syn::visit_mut::{self, VisitMut};
use syn::{
    Block, ImplItem, Item, Lifetime, Receiver, ReceiverKind, ReturnType, Signature, TypeReference,
    parse_macro_input, parse_quote,
};

/// Compiles an async function in its own crate. On an `impl` block, it applies to each of them.
///
/// The compiler compiles an async function in each crate that awaits it, together with everything
/// that it awaits itself. So each front would compile the whole server again. This attribute boxes the
/// future, which costs one allocation a call. Use it for functions that other crates call.
///
/// ```text
/// async fn check(&self, question: &Question<'_>) -> Verdict
/// fn check<'call>(&'call self, question: &'call Question<'call>) -> BoxFuture<'call, Verdict>
/// ```
///
/// `async-trait` and `async-recursion` box, too, but relate several lifetimes in a `where` clause.
/// Under such a clause, rustc cannot cache that a type is `Send`, and proves it again for the whole
/// server in each function. That takes ten times as long (rust-lang/rust#87012).
#[proc_macro_attribute]
pub fn compiled_here(_: TokenStream, item: TokenStream) -> TokenStream {
    let mut item = parse_macro_input!(item as Item);
    match &mut item {
        Item::Fn(function) if function.sig.asyncness.is_some() => {
            box_future(&mut function.sig, &mut function.block);
        }
        Item::Impl(block) => {
            for member in &mut block.items {
                if let ImplItem::Fn(method) = member
                    && method.sig.asyncness.is_some()
                {
                    box_future(&mut method.sig, &mut method.block);
                }
            }
        }
        other => {
            let error = syn::Error::new_spanned(other, "expected an `async fn` or an `impl` block");
            return error.into_compile_error().into();
        }
    }
    item.into_token_stream().into()
}

fn box_future(signature: &mut Signature, body: &mut Block) {
    let mut borrows = Borrows { lifetime: parse_quote!('call), is_used: false };
    for input in &mut signature.inputs {
        borrows.visit_fn_arg_mut(input);
    }
    let lifetime = if borrows.is_used {
        let lifetime = borrows.lifetime;
        signature.generics.params.insert(0, parse_quote!(#lifetime));
        lifetime
    } else {
        parse_quote!('static)
    };
    let output = match &signature.output {
        ReturnType::Default => parse_quote!(()),
        ReturnType::Type(_, output) => output.clone(),
    };
    signature.asyncness = None;
    signature.output = parse_quote! {
        -> ::std::pin::Pin<Box<dyn Future<Output = #output> + Send + #lifetime>>
    };
    *body = parse_quote!({ Box::pin(async move #body) });
}

/// Gives one name to all elided lifetimes of the arguments.
struct Borrows {
    lifetime: Lifetime,
    is_used: bool,
}

impl Borrows {
    fn name(&mut self) -> Lifetime {
        self.is_used = true;
        self.lifetime.clone()
    }
}

impl VisitMut for Borrows {
    fn visit_receiver_mut(&mut self, receiver: &mut Receiver) {
        if let ReceiverKind::Reference(_, lifetime @ None, _) = &mut receiver.kind {
            *lifetime = Some(self.name());
        }
        visit_mut::visit_receiver_mut(self, receiver);
    }

    fn visit_type_reference_mut(&mut self, reference: &mut TypeReference) {
        reference.lifetime.get_or_insert_with(|| self.name());
        visit_mut::visit_type_reference_mut(self, reference);
    }

    fn visit_lifetime_mut(&mut self, lifetime: &mut Lifetime) {
        if lifetime.ident == "_" {
            *lifetime = self.name();
        }
    }
}
