package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/demes-chat/demes/internal/feature/calls/player"
)

func TestAFileThatCannotBePlayedStartsNoCall(t *testing.T) {
	var sound bytes.Buffer
	recorder := player.NewRecorder(&sound)
	recorder.Add(&rtp.Packet{Payload: []byte{0xf8, 1, 2}}, 5*time.Second)
	recorder.Close()
	const convert = "\n!   Convert it: ffmpeg -i FILE "
	inScene(t, func(t *testing.T, s *scene) {
		s.run("new", "Ducks")
		file := filepath.Join(t.TempDir(), "song")
		refuses := func(want, input string, flags ...string) {
			t.Helper()
			if got := s.tell(input, append([]string{"call", "join"}, flags...)...); !strings.Contains(got, want) || !strings.HasSuffix(got, "exit 1\n") {
				t.Errorf("with %q it says\n%s\nwant %q", flags, got, want)
			}
		}
		refuses("song cannot be read", "", "--play", file)
		refuses(" cannot be read", "", "--play", filepath.Dir(file))
		refuses("Standard input cannot be played: it is empty", "", "--play", "-")
		refuses("Standard input cannot be played: it is MP3, not Ogg Opus"+convert, "ID3", "--play", "-")
		for content, want := range map[string]string{
			"":                             "it is empty\n!   Check",
			"\x1a\x45\xdf\xa3":             "it is WebM or Matroska, not Ogg Opus" + convert,
			sound.String()[:sound.Len()-1]: "it is cut off" + convert,
		} {
			s.must(os.WriteFile(file, []byte(content), 0o600))
			refuses("song cannot be played: "+want, "", "--play", file)
		}
		refuses("song cannot be written", "", "--record", file)
		if got := s.run("tail", "--once") + s.run("call", "list"); got != "There is no call in any of your chats.\n" {
			t.Errorf("afterwards, the chat has\n%s", got)
		}
	})
}
