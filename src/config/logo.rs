//! Reads the provider's logo for the public pages.
//!
//! The logo is kept as an SVG document, because the status page and its state file consist of text. A laptop can then
//! write the whole page again from the static copy.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

/// The size limit of the logo's file. Every visitor loads it, also while the page is busiest.
pub(crate) const LOGO_BYTES_MAX: u64 = 128 << 10;
/// The signature of a PNG file and the beginning of its first chunk. Width and height follow, in four bytes each.
const PNG_START: &[u8] = b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR";
const SVG_NAMESPACE: &str = "http://www.w3.org/2000/svg";

/// Returns an SVG file as it is, and wraps a PNG file in an SVG document.
///
/// # Errors
/// The file is neither; the message says what to do.
pub(crate) fn convert_logo_to_svg(file: Vec<u8>) -> Result<String, &'static str> {
    if let Some((width, height)) = read_png_size(&file) {
        let size = format!("width=\"{width}\" height=\"{height}\"");
        let image = format!("<image {size} href=\"data:image/png;base64,{}\"/>", STANDARD.encode(&file));
        return Ok(format!("<svg xmlns=\"{SVG_NAMESPACE}\" {size} viewBox=\"0 0 {width} {height}\">{image}</svg>\n"));
    }
    match String::from_utf8(file) {
        Ok(text) if text.contains("<svg") && text.contains(SVG_NAMESPACE) => Ok(text),
        Ok(text) if text.contains("<svg") => {
            Err("has no xmlns in its <svg>, so browsers do not show it; export it again")
        }
        _ => Err("is neither PNG nor SVG; save it as one of them"),
    }
}

fn read_png_size(file: &[u8]) -> Option<(u32, u32)> {
    let (width, rest) = file.strip_prefix(PNG_START)?.split_first_chunk::<4>()?;
    Some((u32::from_be_bytes(*width), u32::from_be_bytes(*rest.first_chunk::<4>()?)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_png_keeps_its_proportions_and_other_files_are_refused() {
        let png = [PNG_START, &300_u32.to_be_bytes()[..], &80_u32.to_be_bytes()[..]].concat();
        let svg = convert_logo_to_svg(png).expect("a PNG file");
        assert!(svg.contains("viewBox=\"0 0 300 80\"") && svg.contains("data:image/png;base64,iVBORw0KGgo"), "{svg}");
        assert_eq!(convert_logo_to_svg(svg.clone().into_bytes()), Ok(svg));
        for other in [PNG_START, &b"\xff\xd8\xff\xe0"[..], &b"<svg></svg>"[..], &b""[..]] {
            assert!(convert_logo_to_svg(other.to_vec()).is_err(), "{other:?}");
        }
    }
}
