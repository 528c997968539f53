//! Every public item of every crate, as of each release.
//!
//! The files `items.rs` in `tests/released/` use each item as its release declared it. They call
//! functions with arguments of the declared types, name all fields of a struct, match all variants
//! of an enum, require the traits that a type had, and implement traits. So an error in one of them
//! means that the change breaks programs: keep the item as it was, and add a new one beside it.
//!
//! The tool cargo-semver-checks would need a build of itself, and rustdoc's output for both trees.
//! These lines compile in seconds.

#![expect(dead_code, non_snake_case, unused_imports, reason = "the compiler is the only reader")]
#![expect(unused_parens, unused_qualifications, reason = "a program wrote the lines")]
#![expect(clippy::all, reason = "the lines have the signatures of the release")]
#![expect(deprecated, reason = "an item of the release may be deprecated, and still works")]

/// A dummy deprecated constant, which satisfies this file's `expect(deprecated)` attribute even if
/// nothing in the public API is deprecated.
#[deprecated]
const DEPRECATED: () = ();
const _: () = DEPRECATED;

mod release_8424810 {
    include!("../../../tests/released/items.rs");
}

mod release_13de4b8a {
    include!("../../../tests/released/13de4b8a/items.rs");
}

mod release_be049dba {
    include!("../../../tests/released/be049dba/items.rs");
}

mod release_49de5fac {
    include!("../../../tests/released/49de5fac/items.rs");
}
