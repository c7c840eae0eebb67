package parse

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"fmt"
	"image"
	"image/jpeg"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/feature/imports/merge"
	"github.com/demes-chat/demes/internal/files/geotag"
)

func tarOf(parts ...string) string {
	var out strings.Builder
	w := tar.NewWriter(&out)
	_ = w.WriteHeader(&tar.Header{Typeflag: tar.TypeSymlink, Name: "link.txt", Linkname: "/etc/passwd"})
	for part := range slices.Chunk(parts, 2) {
		_ = w.WriteHeader(&tar.Header{Name: part[0], Size: int64(len(part[1]))})
		_, _ = io.WriteString(w, part[1])
	}
	_ = w.Close()
	return out.String()
}

// album returns the parts of an export with one message for each file.
func album(files ...string) (parts []string) {
	var text strings.Builder
	for i, content := range files {
		fmt.Fprintf(&text, "[13.01.24, 09:00:00] Ann: <attached: %d.jpg>\n", i)
		parts = append(parts, fmt.Sprintf("Trip/%d.jpg", i), content)
	}
	return append(parts, "Trip/_chat.txt", text.String()+"[13.01.24, 09:01:00] Bo: nice\n")
}

func TestAFolderReadsLikeItsZIP(t *testing.T) {
	parts := album(png, "b")
	folder, zipped := bundleOf(t, tarOf(parts...)), bundleOf(t, zipOf(parts...))
	if folder.Digest != zipped.Digest || folder.Summary.Files != 2 {
		t.Errorf("the folder gives %+v, and the ZIP %+v", folder.Manifest, zipped.Manifest)
	}
	if other := bundleOf(t, zipOf(album(png, "c")...)); other.Digest == zipped.Digest {
		t.Error("another photo gives the same digest")
	}
	refused(t, "a folder that is cut", tarOf(parts...)[:1100], "cut short")
}

func TestPastTheLimitTheSmallestFilesComeIn(t *testing.T) {
	file := zipOf(album(strings.Repeat("a", 9000), strings.Repeat("b", 3000), strings.Repeat("c", 8000), strings.Repeat("d", 4000))...)
	e, err := Read(strings.NewReader(file), int64(len(file)), Reading{Now: now, maxSize: maxPartSize + 10_000})
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(*e.Summary.OverLimit); got != "{2 17000 [{0.jpg  9000 false} {2.jpg  8000 false}]}" {
		t.Errorf("over the limit: %s", got)
	}
	var out bytes.Buffer
	_ = e.Write(&out)
	b, _ := Open(bytes.NewReader(out.Bytes()), int64(out.Len()))
	page, _ := b.Messages(0, 10)
	var got []string
	for _, m := range page.Messages {
		got = append(got, fmt.Sprint(m.Text, " ", m.File != nil, " ", m.Missing))
	}
	if want := []string{"0.jpg false true", " true false", "2.jpg false true", " true false", "nice false false"}; !slices.Equal(got, want) {
		t.Errorf("the messages are %q", got)
	}
}

func TestAFileThatDeclaresTooMuchIsNotRead(t *testing.T) {
	var out strings.Builder
	w := zip.NewWriter(&out)
	text, _ := w.Create("_chat.txt")
	_, _ = io.WriteString(text, "[13.01.24, 09:00:00] Ann: <attached: a.mp4>\n")
	_, _ = w.CreateRaw(&zip.FileHeader{Name: "a.mp4", Method: zip.Deflate, UncompressedSize64: 1 << 63})
	_ = w.Close()
	e, err := read(out.String(), "")
	if err != nil || e.Summary.OverLimit.Count != 1 || e.Summary.Messages != 1 {
		t.Errorf("%+v, %v", e, err)
	}
}

// withoutSums returns a bundle as earlier releases wrote it.
func withoutSums(t *testing.T, bundle []byte) *Bundle {
	from, _ := zip.NewReader(bytes.NewReader(bundle), int64(len(bundle)))
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for _, f := range from.File {
		content, _ := f.Open()
		data, _ := io.ReadAll(content)
		part, _ := w.CreateHeader(&zip.FileHeader{Name: f.Name, Method: f.Method})
		_, _ = part.Write(regexp.MustCompile(`,"sum":"\d+"`).ReplaceAll(data, nil))
	}
	_ = w.Close()
	b, err := Open(bytes.NewReader(out.Bytes()), int64(out.Len()))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestAFileHasOneSumInEveryForm(t *testing.T) {
	var pixels bytes.Buffer
	_ = jpeg.Encode(&pixels, image.NewGray(image.Rect(0, 0, 8, 8)), nil)
	placed := pixels.String()[:2] + "\xff\xfe\x00\x0fGPS 52N 13E.." + pixels.String()[2:]
	shared := string(geotag.CleanPicture([]byte(placed)))
	if shared == placed {
		t.Fatal("sharing leaves the photo as it is")
	}
	write := func(file string) []byte {
		e, _ := read(file, "")
		var out bytes.Buffer
		_ = e.Write(&out)
		return out.Bytes()
	}
	sumIn := func(b *Bundle, isHere bool) merge.FileSum {
		outline, err := b.Outline(isHere, func() {})
		if err != nil {
			t.Fatal(err)
		}
		return outline.Fingerprints[0].File
	}
	want := sumIn(bundleOf(t, tarOf(album(placed)...)), false)
	for name, got := range map[string]merge.FileSum{
		"without its place":                    sumIn(bundleOf(t, zipOf(album(shared)...)), false),
		"in an earlier release's import":       sumIn(withoutSums(t, write(zipOf(album(placed)...))), true),
		"in its shared one, on another device": sumIn(withoutSums(t, write(zipOf(album(shared)...))), false),
	} {
		if got != want || got == 0 {
			t.Errorf("%s: %x, want %x", name, got, want)
		}
	}
}
