package cli

import (
	"errors"
	"mime"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

// soundFlags are what demes send can say about a sound or film.
type soundFlags struct {
	voice    bool
	duration humanparse.Span
	waveform []uint
}

func (s *soundFlags) addTo(command *cobra.Command) {
	command.Flags().BoolVar(&s.voice, "voice", false, "send the sound file as a voice message")
	spanFlag(command, &s.duration, "duration", "the `LENGTH` of the sound or video, such as 12s or 1m30s")
	command.Flags().UintSliceVar(&s.waveform, "waveform", nil, "the loudness of the sound: up to 64 `LEVELS` from 0 to 255, with commas")
}

// describe returns what the flags say about the file of a message that has so many.
func (s *soundFlags) describe(files int) (about demes.NewFile, err error) {
	length := s.duration.Length()
	switch {
	case files != 1 && (s.voice || length != 0 || len(s.waveform) > 0):
		return about, usageError{errors.New("--voice, --duration and --waveform need exactly one --file")}
	case length.Milliseconds() > demes.MaxDurationMs:
		return about, usageError{errors.New("--duration must be between 0s and 24h")}
	}
	for _, level := range s.waveform {
		if level > 255 || len(s.waveform) > demes.MaxWaveform {
			return about, usageError{errors.New("--waveform takes up to 64 levels from 0 to 255")}
		}
		about.Waveform = append(about.Waveform, byte(level))
	}
	about.Voice, about.DurationMs = s.voice, uint32(length.Milliseconds())
	return about, nil
}

// soundTypes are the types under which the page plays a sound. Systems have other names for
// some, or take them for videos.
var soundTypes = map[string]string{
	".m4a": "audio/mp4", ".mp4": "audio/mp4", ".mp3": "audio/mpeg", ".oga": "audio/ogg", ".ogg": "audio/ogg", ".opus": "audio/ogg",
	".wav": "audio/wav", ".weba": "audio/webm", ".webm": "audio/webm",
}

// typeOf guesses the media type of a file from its name. The node corrects that by the content.
func typeOf(path string, about demes.NewFile) string {
	if known, is := soundTypes[strings.ToLower(filepath.Ext(path))]; is && (about.Voice || len(about.Waveform) > 0) {
		return known
	}
	return mime.TypeByExtension(filepath.Ext(path))
}
