//! Tells one build of this program from another, also if both are of the same commit, as with an uncommitted fix.

use std::{fs::File, io::Read, sync::LazyLock};

/// The start of the program's file has the linker's hash of its contents (`.note.gnu.build-id`), and the sizes of its
/// segments. Reading the whole file would delay every start.
const HEAD_BYTES: u64 = 4 << 10;

/// The version, and a hash of the program: `1.4.0+531399e6ab (1f0c44d2)`.
pub fn build_id() -> &'static str {
    static BUILD: LazyLock<String> = LazyLock::new(|| {
        let mut head = Vec::new();
        // Without /proc, the version alone has to tell builds apart.
        let _ = File::open("/proc/self/exe").and_then(|file| file.take(HEAD_BYTES).read_to_end(&mut head));
        #[cfg(debug_assertions)]
        head.extend(crate::planted_bug::description().bytes());
        format!("{} ({:08x})", server_kit::version::text(), crc32fast::hash(&head))
    });
    &BUILD
}
