//! QEMU's models of Intel's and AMD's processors, each with the flags that tell it from older ones and from the other
//! maker's. Flags that KVM emulates or that a guest's configuration may remove, such as `pcid`, are left out.

pub(super) struct VendorModel {
    /// The names of all versions of the model begin with it.
    prefix: &'static str,
    /// How many of the generic levels the model includes: `x86-64-v2`, AES, `v3` and `v4`.
    pub level_count: usize,
    /// Lists of flags beyond those levels, as Linux spells them.
    flags: &'static [&'static str],
    /// The rest of the names of the versions that have Intel's TSX.
    versions_with_tsx: &'static [&'static str],
}

const TSX: &str = "hle rtm";
const HASWELL: &str = "erms invpcid";
const BROADWELL: &str = "adx smap";
const SKYLAKE: &str = "xsavec";
const ICELAKE: &str = "avx512_vnni avx512vbmi gfni vaes";
const SAPPHIRE_RAPIDS: &str = "amx_tile avx512_bf16 avx_vnni serialize";
const SIERRA_FOREST: &str = "avx_ifma avx_vnni gfni serialize";
const ROME: &str = "sse4a clwb rdpid";
const MILAN: &str = "erms fsrm invpcid pku";
const GENOA: &str = "avx512_bf16 gfni";

/// The first entry whose prefix matches counts.
static VENDOR_MODELS: [VendorModel; 23] = [
    VendorModel::new("Nehalem", 1, &[]),
    VendorModel::new("Westmere", 2, &[]),
    VendorModel::new("SandyBridge", 2, &["avx"]),
    VendorModel::new("IvyBridge", 2, &["avx erms f16c"]),
    VendorModel::new("Haswell", 3, &[HASWELL]).with_tsx_in(&["", "-IBRS"]),
    VendorModel::new("Broadwell", 3, &[HASWELL, BROADWELL]).with_tsx_in(&["", "-IBRS"]),
    VendorModel::new("Skylake-Client", 3, &[HASWELL, BROADWELL, SKYLAKE]).with_tsx_in(&["", "-IBRS"]),
    VendorModel::new("Skylake-Server", 4, &[HASWELL, "clwb"]).with_tsx_in(&["", "-IBRS"]),
    VendorModel::new("Cascadelake-Server", 4, &["avx512_vnni"]).with_tsx_in(&["", "-v2"]),
    VendorModel::new("Cooperlake", 4, &["avx512_bf16 avx512_vnni", TSX]),
    VendorModel::new("Icelake", 4, &[ICELAKE]).with_tsx_in(&["-Client", "-Server", "-Server-v7"]),
    VendorModel::new("SapphireRapids", 4, &[ICELAKE, SAPPHIRE_RAPIDS, TSX]),
    VendorModel::new("GraniteRapids", 4, &[ICELAKE, SAPPHIRE_RAPIDS, "amx_fp16", TSX]),
    VendorModel::new("SierraForest", 3, &[SIERRA_FOREST]),
    VendorModel::new("ClearwaterForest", 3, &[SIERRA_FOREST, "sha512"]),
    VendorModel::new("Opteron_G3", 0, &["sse4a"]),
    VendorModel::new("Opteron_G4", 2, &["fma4 sse4a xop"]),
    VendorModel::new("Opteron_G5", 2, &["fma4 sse4a tbm xop"]),
    VendorModel::new("EPYC-Rome", 3, &[ROME]),
    VendorModel::new("EPYC-Milan", 3, &[ROME, MILAN]),
    VendorModel::new("EPYC-Genoa", 4, &[ROME, MILAN, GENOA]),
    VendorModel::new("EPYC-Turin", 4, &[ROME, MILAN, GENOA, "avx512_vp2intersect avx_vnni movdiri"]),
    VendorModel::new("EPYC", 3, &["adx sse4a"]),
];

impl VendorModel {
    const fn new(prefix: &'static str, level_count: usize, flags: &'static [&'static str]) -> Self {
        Self { prefix, level_count, flags, versions_with_tsx: &[] }
    }

    const fn with_tsx_in(self, versions_with_tsx: &'static [&'static str]) -> Self {
        Self { versions_with_tsx, ..self }
    }

    pub(super) fn find(name: &str) -> Option<&'static Self> {
        VENDOR_MODELS.iter().find(|model| name.starts_with(model.prefix))
    }

    /// The flags of the version with this full name.
    pub(super) fn distinguishing_flags(&self, name: &str) -> impl Iterator<Item = &'static str> + use<> {
        let has_tsx = name.strip_prefix(self.prefix).is_some_and(|version| self.versions_with_tsx.contains(&version));
        self.flags.iter().copied().chain(has_tsx.then_some(TSX)).flat_map(|list| list.split(' '))
    }
}
