package geotag

import (
	"bytes"
	"errors"
	"image"
	"io"
	"math/rand/v2"
	"reflect"
	"runtime"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

func clean(t testing.TB, content, name, mediaType string) (string, demes.Place) {
	t.Helper()
	plan, err := Examine(strings.NewReader(content), int64(len(content)), name, mediaType)
	if err != nil {
		t.Fatal(err)
	}
	out, err := io.ReadAll(plan.Reader())
	if err != nil {
		t.Fatal(err)
	}
	return string(out), plan.Outcome
}

func TestThePlaceGoesAndThePictureStays(t *testing.T) {
	for _, s := range samples() {
		t.Run(s.name, func(t *testing.T) {
			out, outcome := clean(t, s.content, "notes.txt", "text/plain")
			if at := strings.Index(out, secret[:6]); outcome != demes.PlaceRemoved || at >= 0 {
				t.Fatalf("the outcome is %q, and the place is at byte %d", outcome, at)
			}
			for _, part := range s.stay {
				if was, is := strings.Index(s.content, part), strings.Index(out, part); is < 0 || s.offsets && is != was {
					t.Errorf("%.30q was at byte %d, and is at %d", part, was, is)
				}
			}
			if strings.Contains(s.content, exif) && !(strings.Contains(out, turned) && strings.Contains(out, adobeRGB)) {
				t.Error("Exif has lost the orientation or the colour space")
			}
			if _, again := clean(t, out, "", ""); again != demes.PlaceNone {
				t.Errorf("the result has the outcome %q", again)
			}
		})
	}
}

func TestGoDecodesTheSamePixels(t *testing.T) {
	for _, s := range []sample{motionPhoto(), taggedPNG(), taggedGIF()} {
		out, _ := clean(t, s.content, "", "")
		before, _, err1 := image.Decode(strings.NewReader(s.content))
		after, _, err2 := image.Decode(strings.NewReader(out))
		if err := errors.Join(err1, err2); err != nil || !reflect.DeepEqual(before, after) {
			t.Errorf("%s has other pixels: %v", s.name, err)
		}
	}
}

func TestDamagedExifKeepsItsOrientation(t *testing.T) {
	damaged := laidOut("MM\x00*" + be32(8) + directory(0, turned, tag(282, 5, 6, 50), tag(tagExif, 4, 1, 9999)))
	out, outcome := clean(t, "\xff\xd8"+segment(markAPP1, exifPrefix+damaged[:97])+plainJPEG(3)[2:], "", "")
	if outcome != demes.PlaceRemoved || !strings.Contains(out, turned) || strings.Contains(out, secret) {
		t.Errorf("%s: %.120q", outcome, out)
	}
}

func TestWhatStaysUnchanged(t *testing.T) {
	const matroska = "\x1a\x45\xdf\xa3\x00"
	for _, c := range []struct {
		what, content, name, mediaType string
		want                           demes.Place
	}{
		{"nothing", "", "a.jpg", "image/jpeg", demes.PlaceNone},
		{"a photo without metadata", plainJPEG(3), "", "", demes.PlaceNone},
		{"a document", "%PDF-1.7\x00", "a.pdf", "application/pdf", demes.PlaceNone},
		{"a text that begins like a film", "The free world", "", "", demes.PlaceNone},
		{"TypeScript", "let a = 1\n", "a.ts", "video/mp2t", demes.PlaceNone},
		{"music", mp4("ftyp", "M4A ") + mp4("moov", track("soun", "mp4a", 0, 0)), "", "", demes.PlaceNone},
		{"a voice message", matroska + "\x86\x86A_OPUS", "a.webm", "video/webm", demes.PlaceNone},
		{"a WebM film", matroska + "\x86\x86A_OPUS\x86\x85V_VP9", "", "", demes.PlaceUnsure},
		{"AVI", riff("RIFF", "AVI "), "", "", demes.PlaceUnsure},
		{"JPEG XL", "\xff\x0a\x00", "", "", demes.PlaceUnsure},
		{"SVG", "<svg/>", "a.svg", "", demes.PlaceUnsure},
		{"an unknown picture, by its type", "\x00\x01", "a", "image/x-new", demes.PlaceUnsure},
		{"an unknown picture, by its name", "\x00\x01", "A.HEIC", "", demes.PlaceUnsure},
		{"a raw file", tiffWith(tag(tagDNGVersion, 1, 4, 1<<24)), "", "", demes.PlaceUnsure},
		{"a raw file behind its thumbnail", tiffWith(tag(tagPageKind, 4, 1, thumbnail)), "", "", demes.PlaceUnsure},
		{"pages in a circle", laidOut("MM\x00*" + be32(8) + directory(8, tag(tagStripOffsets, 4, 1, 90), tag(tagStripCounts, 4, 1, 1))), "", "", demes.PlaceUnsure},
		{"an unknown kind of item", heicOf("new1"), "", "", demes.PlaceUnsure},
		{"Motion JPEG", filmOf("jpeg", "frames"), "", "", demes.PlaceUnsure},
		{"a position in the frames", filmOf("avc1", camcorderData), "", "", demes.PlaceUnsure},
		{"a timed track in fragments", strings.TrimSuffix(film().content, secret) + mp4("moof"), "", "", demes.PlaceUnsure},
		{"half a film", film().content[:len(film().content)-50], "", "", demes.PlaceUnsure},
		{"half a JPEG head", motionPhoto().content[:400], "", "", demes.PlaceUnsure},
		{"half a PNG", taggedPNG().content[:400], "", "", demes.PlaceUnsure},
	} {
		if out, outcome := clean(t, c.content, c.name, c.mediaType); outcome != c.want || out != c.content {
			t.Errorf("%s: the outcome is %q, not %q; unchanged: %t", c.what, outcome, c.want, out == c.content)
		}
	}
}

// padded is a file of a beginning, zeros, and an end.
type padded struct {
	head, tail string
	size       int64
	err        error
}

func (p padded) ReadAt(b []byte, at int64) (int, error) {
	if p.err != nil {
		return 0, p.err
	}
	clear(b)
	copy(b, p.head[min(at, int64(len(p.head))):])
	if from := p.size - int64(len(p.tail)) - at; from < int64(len(b)) {
		copy(b[max(from, 0):], p.tail[max(-from, 0):])
	}
	return len(b), nil
}

func TestALargeFilmNeedsLittleMemory(t *testing.T) {
	const frames = 2<<30 - 1<<20
	head, tail := mp4("ftyp", "isom")+be32(frames+8)+"mdat", mp4("moov", track("vide", "avc1", 20, frames/2))
	file := padded{head: head, tail: tail, size: int64(len(head) + frames + len(tail))}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	plan, err := Examine(file, file.size, "", "")
	if err != nil || plan.Outcome != demes.PlaceRemoved {
		t.Fatal(plan.Outcome, err)
	}
	size, err := io.Copy(io.Discard, plan.Reader())
	runtime.ReadMemStats(&after)
	if used := after.TotalAlloc - before.TotalAlloc; err != nil || size != file.size || used > 4<<20 {
		t.Errorf("%d of %d bytes came, with %d bytes of memory: %v", size, file.size, used, err)
	}
}

func TestAFailingDiskIsNoOutcome(t *testing.T) {
	broken := errors.New("the disk fails")
	if _, err := Examine(padded{err: broken}, 100, "", ""); !errors.Is(err, broken) {
		t.Errorf("the error is %v", err)
	}
}

// holdsForAnyBytes checks that a file changes only if the outcome says so, and never grows.
func holdsForAnyBytes(t *testing.T, content []byte) {
	out, outcome := clean(t, string(content), "", "")
	if changed := out != string(content); changed != (outcome == demes.PlaceRemoved) || len(out) > len(content) {
		t.Fatalf("%q: the outcome is %q, changed: %t, %d bytes of %d", content, outcome, changed, len(out), len(content))
	}
}

func TestDamagedFiles(t *testing.T) {
	longtest.Only(t)
	random := rand.New(rand.NewPCG(1, 2))
	for _, s := range samples() {
		for range 2000 {
			content := []byte(s.content)
			for range 1 + random.IntN(4) {
				damage := []byte{0, 1, 0x7f, 0xff, byte(random.Uint32())}[random.IntN(5)]
				copy(content[random.IntN(len(content)):], bytes.Repeat([]byte{damage}, 1+random.IntN(4)))
			}
			if random.IntN(8) == 0 {
				content = content[:random.IntN(len(content))]
			}
			holdsForAnyBytes(t, content)
		}
	}
}

func FuzzExamine(f *testing.F) {
	for _, s := range samples() {
		f.Add([]byte(s.content))
	}
	f.Fuzz(holdsForAnyBytes)
}
