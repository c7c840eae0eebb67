package geotag

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
)

// TestFilesOfOtherPrograms lets ffmpeg make files and exiftool tag them. Afterwards exiftool must
// find no place, and ffmpeg must decode the same frames.
func TestFilesOfOtherPrograms(t *testing.T) {
	if os.Getenv("DEMES_LONG") == "" {
		t.Skip("a long test: set DEMES_LONG=1")
	}
	for _, tool := range []string{"exiftool", "ffmpeg"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("needs %s", tool)
		}
	}
	t.Chdir(t.TempDir())
	write(t, "way.srt", "1\n00:00:00,000 --> 00:00:01,000\n"+secret+"\n")
	const sound, where = "-f lavfi -i sine=d=1 ", " -metadata location=+52.5200+013.4050/"
	for name, options := range map[string]string{
		"a.jpg": "-frames 1", "a.png": "-frames 1", "a.webp": "-frames 1", "a.tif": "-frames 1", "a.gif": "", "a.avif": "-frames 1 -cpu-used 8",
		"a.mp4":         sound + where,
		"keys.mp4":      sound + "-movflags +faststart+use_metadata_tags" + where,
		"fragments.mp4": sound + "-movflags frag_keyframe+empty_moov -g 3" + where,
		"subtitles.mov": sound + "-i way.srt -c:s mov_text -timecode 01:00:00:00" + where,
		"prores.mov":    sound + "-c:v prores -c:a pcm_s16le" + where,
	} {
		t.Run(name, func(t *testing.T) {
			run(t, "ffmpeg -v error -f lavfi -i testsrc=d=1:s=96x64:r=10 "+options+" "+name)
			if name != "fragments.mp4" { // exiftool does not write those
				run(t, "exiftool -n -GPSLatitude=52.52 -XMP:GPSLongitude=13.405 -XMP:City="+secret+" -IPTC:City="+secret+" -Orientation=6 -Rotation=90 "+name)
			}
			compareWithTools(t, name)
		})
	}
}

func compareWithTools(t *testing.T, name string) {
	content, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	out, outcome := clean(t, string(content), "", "")
	cleaned := "cleaned" + filepath.Ext(name)
	write(t, cleaned, out)
	place := regexp.MustCompile(`(?m)^.*(GPS|Location|` + secret + `).*$`)
	if !place.MatchString(run(t, "exiftool -ee -a -G "+name)) {
		t.Fatal("exiftool finds no place in the original")
	}
	if found := place.FindAllString(run(t, "exiftool -ee -a -G "+cleaned), -1); outcome != demes.PlaceRemoved || found != nil || strings.Contains(out, secret) {
		t.Errorf("the outcome is %q, and exiftool finds %q", outcome, found)
	}
	for _, look := range []string{"ffmpeg -v error -i FILE -map 0:v -map 0:a? -f framemd5 -", "exiftool -EXIF:Orientation -Rotation FILE"} {
		before, after := run(t, strings.Replace(look, "FILE", name, 1)), run(t, strings.Replace(look, "FILE", cleaned, 1))
		if before != after {
			t.Errorf("%s:\n%s\nbecame\n%s", look, before, after)
		}
	}
}

func run(t *testing.T, command string) string {
	t.Helper()
	var errs strings.Builder
	words := strings.Fields(command)
	process := exec.Command(words[0], words[1:]...)
	process.Stderr = &errs
	out, err := process.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", command, err, &errs)
	}
	return string(out)
}

func write(t *testing.T, name, content string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}
