package messagecmd

import (
	"context"
	"errors"
	"fmt"
	"mime"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/localfile"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

// sendFiles sends a message with files, and the arguments as their caption. about is what the flags say of them.
func sendFiles(ctx context.Context, t *task.Task, paths []string, about demes.NewFile) error {
	if len(paths) > demes.MaxFiles {
		return demes.Problem(demes.CodeBadInput, fmt.Sprintf("A message can have up to %d files", demes.MaxFiles), "Send the others in a further message.")
	}
	caption := ""
	if len(t.Args) > 0 {
		var err error
		if caption, err = t.ReadMessage(t.Args); err != nil {
			return err
		}
	}
	for _, path := range paths { // before the first one takes minutes
		if _, err := sizeToSend(path); err != nil {
			return err
		}
	}
	var ids []string
	for _, path := range paths {
		stored, err := upload(ctx, t, path, about)
		if err != nil {
			return err
		}
		if stored.Reduced == nil {
			if yes, err := t.ConfirmSize(ctx, path, stored.Size); err != nil || !yes {
				return err
			}
		}
		ids = append(ids, stored.ID)
	}
	return sendUploads(ctx, t, caption, ids...)
}

// sendUploads sends a message with files that the node has.
func sendUploads(ctx context.Context, t *task.Task, caption string, ids ...string) error {
	sent, err := client.Post[demes.MessageView](ctx, t.Node, t.InChat("messages"), map[string]any{"text": caption, "files": ids})
	if err != nil {
		return err
	}
	printSent(ctx, t, sent)
	return nil
}

// upload hands a file to the node, with its name and type added to what is known about it.
func upload(ctx context.Context, t *task.Task, path string, about demes.NewFile) (demes.FileView, error) {
	size, err := sizeToSend(path)
	if err != nil {
		return demes.FileView{}, err
	}
	file, err := os.Open(path)
	if err != nil {
		return demes.FileView{}, localfile.Unreadable(path, err, "Check its name.")
	}
	defer func() { _ = file.Close() }()
	about.Name, about.Type = filepath.Base(path), typeOf(path, about)
	stored, err := t.Node.Upload(ctx, about, size, t.Progress(file, 0, size))
	if errors.Is(err, &demes.Error{Code: demes.CodePlaceUnsure}) {
		return stored, demes.Problem(demes.CodePlaceUnsure, path+" may tell where it was taken",
			"Nothing was sent. It is damaged, or DeMes does not know its format. To send it as it is, add --original.")
	}
	return stored, err
}

// sizeToSend returns the size of a file that can be sent. It does not open it: a named pipe would wait.
func sizeToSend(path string) (int64, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return 0, localfile.Unreadable(path, err, "Check its name.")
	case !info.Mode().IsRegular():
		return 0, demes.Problem(demes.CodeBadInput, path+" is not a file", "To send a folder, pack it first.")
	case info.Size() > chunks.MaxFile:
		return 0, demes.Problem(demes.CodeFileTooLarge, path+" is too large: it has "+humanparse.SizeText(info.Size()), "A file can have up to 2 GB. Send it in parts.")
	}
	return info.Size(), nil
}

// soundFlags are what demes send can say about a sound or film.
type soundFlags struct {
	voice    bool
	duration humanparse.Span
	waveform []uint
}

func (s *soundFlags) addTo(command *cobra.Command) {
	command.Flags().BoolVar(&s.voice, "voice", false, "send the sound file as a voice message")
	cmdline.SpanFlag(command, &s.duration, "duration", "the `LENGTH` of the sound or video, such as 12s or 1m30s")
	command.Flags().UintSliceVar(&s.waveform, "waveform", nil, "the loudness of the sound: up to 64 `LEVELS` from 0 to 255, with commas")
}

// describe returns what the flags say about the file of a message that has so many.
func (s *soundFlags) describe(files int) (about demes.NewFile, err error) {
	length := s.duration.Length()
	anySet := s.voice || length != 0 || len(s.waveform) > 0
	switch {
	case files != 1 && anySet:
		return about, console.Usagef("--voice, --duration and --waveform need exactly one --file")
	case length.Milliseconds() > demes.MaxDurationMs:
		return about, console.Usagef("--duration must be between 0s and 24h")
	}
	for _, level := range s.waveform {
		if level > 255 || len(s.waveform) > demes.MaxWaveform {
			return about, console.Usagef("--waveform takes up to 64 levels from 0 to 255")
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
