package geotag

// walkWebP cleans a WebP file (RFC 9649).
func walkWebP(f *file) {
	all := span{12, 8 + littleEndian(f.read(4, 4))}
	f.expect(f.whole().holds(all) && all.size() > 0)
	f.keep(span{0, all.at})
	f.reach(all.end)
	walkChunks(f, all, false)
}

// walkChunks cleans the chunks of a file, or of one frame of an animation.
func walkChunks(f *file, in span, inFrame bool) {
	const frameHead = 16
	for at := in.at; at < in.end && f.ok(); {
		kind, body := string(f.read(at, 4)), span{at + 8, at + 8 + littleEndian(f.read(at+4, 4))}
		if !f.expect(in.holds(body)) {
			return
		}
		switch head := (span{at, body.at}); {
		case kind == "VP8 ", among(kind, "VP8X VP8L ALPH ANIM ICCP"):
			f.keep(span{at, body.end})
		case kind == "ANMF" && !inFrame && body.size() >= frameHead:
			f.keep(span{at, body.at + frameHead})
			walkChunks(f, span{body.at + frameHead, body.end}, true)
		case kind == "EXIF":
			clean, _ := cleanLabelledExif(f.bytes(body))
			f.keep(head)
			f.put(body.at, clean)
		case kind == "XMP ":
			clean, _ := cleanXMP(f.bytes(body))
			f.keep(head)
			f.put(body.at, clean)
		default:
			f.put(at, []byte("JUNK"))
			f.keep(span{at + 4, body.at})
		}
		at = body.end + body.size()%2
	}
}
