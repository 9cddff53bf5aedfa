//! Identifies the build of this program. Two builds of the same commit differ too, for example after an uncommitted
//! fix.

use std::{fs::File, io::Read, sync::LazyLock};

/// How much of the executable is hashed. Its first bytes contain the linker's hash of the contents
/// (`.note.gnu.build-id`) and the segment sizes. Reading the whole file would delay every start.
const HEAD_BYTES: u64 = 4 << 10;

/// The version, and a hash of the program: `1.4.0+531399e6ab (1f0c44d2)`.
pub fn build_id() -> &'static str {
    static BUILD: LazyLock<String> = LazyLock::new(|| {
        let mut head = Vec::new();
        // If /proc is unavailable, the hash covers nothing, and only the version distinguishes builds.
        let _ = File::open("/proc/self/exe").and_then(|file| file.take(HEAD_BYTES).read_to_end(&mut head));
        #[cfg(debug_assertions)]
        head.extend(crate::planted_bug::description().bytes());
        format!("{} ({:08x})", server_kit::version::text(), crc32fast::hash(&head))
    });
    &BUILD
}
