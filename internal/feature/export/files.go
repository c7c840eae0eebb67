package export

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/files/geotag"
)

const (
	// stallTimeout ends a fetch that gets no further chunk.
	stallTimeout = 10 * time.Second
	// maxStalls is the number of timeouts after which an export fetches no more, so that it does not wait for each file.
	maxStalls = 3
)

// fileSaver copies the files of a chat into an archive. Its methods fail only if the archive cannot be written.
type fileSaver struct {
	cfg     *Config
	chat    demes.ChatID
	archive *transcript.Archive
	stalls  int
	// isForPages marks voice messages.
	isForPages bool
}

// saveImported saves the file of an imported message without its place, as sharing does. One that cannot be cleaned
// is only named.
func (s *fileSaver) saveImported(v demes.MessageView, open func() (*io.SectionReader, error)) (transcript.File, error) {
	f := v.Files[0]
	content, err := open()
	if err != nil {
		return transcript.File{Name: f.Name, Missing: true}, nil
	}
	plan, err := geotag.Examine(content, content.Size(), f.Name, f.Type)
	if err != nil || plan.Outcome == demes.PlaceUnsure {
		return transcript.File{Name: f.Name, Missing: true}, nil
	}
	saved, err := s.archive.Add(f.Name, f.Type, v.SentAt, plan.Reader())
	saved.Voice = f.Voice && s.isForPages
	saved.Spoiler = v.Imported.Spoiler && s.isForPages
	return saved, err
}

// saveAll saves the files of a message, and records the outcomes in files, which has their names.
func (s *fileSaver) saveAll(ctx context.Context, message demes.EventID, files []transcript.File) (err error) {
	v, _ := s.cfg.FindMessage(ctx, s.chat, message) // without the message, its files are missing
	for i := range files {
		if i >= len(v.Files) || sharesImport(v) {
			files[i].Missing = true
			continue
		}
		files[i], err = s.save(ctx, v.Files[i], v.SentAt)
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

// save saves a file or, failing that, its reduced copy.
func (s *fileSaver) save(ctx context.Context, f demes.FileView, sent time.Time) (transcript.File, error) {
	id, _ := demes.ParseHash(f.ID) // the node formatted it
	isHere := f.Here
	if !isHere && f.Waits == "" && s.stalls < maxStalls {
		isHere = s.fetch(ctx, id)
	}
	missing := transcript.File{Name: f.Name, Missing: true}
	if !isHere {
		if f.Reduced == nil || !f.Reduced.Here {
			return missing, nil
		}
		id, _ = demes.ParseHash(f.Reduced.ID)
		f.Type = "image/jpeg"
	}
	_, content, err := s.cfg.OpenFile(ctx, s.chat, id)
	if err != nil {
		return missing, nil
	}
	defer func() { _ = content.Close() }()
	saved, err := s.archive.Add(f.Name, f.Type, sent, content)
	saved.Reduced = !isHere
	saved.Voice = f.Voice && s.isForPages
	return saved, err
}

// fetch downloads a file from the members, and reports whether all of it came.
func (s *fileSaver) fetch(ctx context.Context, id demes.Hash) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stalled := time.AfterFunc(stallTimeout, cancel)
	defer stalled.Stop()
	_, content, err := s.cfg.OpenFile(ctx, s.chat, id)
	if err == nil {
		defer func() { _ = content.Close() }()
	}
	for buffer := make([]byte, 32<<10); err == nil; {
		stalled.Reset(stallTimeout)
		_, err = content.Read(buffer)
	}
	if ctx.Err() != nil || errors.Is(err, &demes.Error{Code: demes.CodeUnreachable}) {
		s.stalls++
	}
	return errors.Is(err, io.EOF)
}
