package backup

import (
	"archive/tar"
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"filippo.io/age"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/storekey"
)

const (
	// entryWeight is the weight of one log entry in progress reports: roughly the number of file bytes that take as
	// long to write.
	entryWeight = 8 << 10
	// maxAttempts limits how often writing a chat is started while its log keeps being rolled back.
	maxAttempts = 5
)

// Source provides the data for a backup.
type Source struct {
	Account []byte // an exported account, unencrypted
	Store   journal.Store
	Files   *blob.Store  // nil if the node has no file store
	Imports ImportSource // may be nil
	Chats   []demes.ChatID
	// Begin returns a snapshot of a chat to back up, or nil if the chat was deleted.
	Begin func(ctx context.Context, id demes.ChatID) (*Chat, error)

	Server *Server // if set, the backup has only that, Files and Protection

	Protection Protection
}

// Chat is a snapshot of one chat to be backed up.
type Chat struct {
	*chat.Backup
	Files map[demes.EventID]Message // the messages that have files
}

// Message lists the files attached to one message, with their sizes.
type Message struct {
	Value storekey.Chat // the name of the chat's value that lists them
	Files map[demes.Hash]int64
}

// writer writes one backup.
type writer struct {
	Source
	archive  *tar.Writer
	result   demes.BackupResult
	parts    int
	files    map[demes.Hash]bool    // files already handled, whether found or missing
	erased   map[demes.EventID]bool // events of the current chat that were written without their content
	progress demes.Progress
	report   func(demes.Progress)
}

// Write writes an encrypted backup of the account, its chats and their files while the node keeps running. It
// calls report with its progress.
func Write(ctx context.Context, to io.Writer, key Key, from Source, report func(demes.Progress)) (demes.BackupResult, error) {
	w := &writer{Source: from, files: map[demes.Hash]bool{}, report: report}
	if err := w.estimateTotal(ctx); err != nil {
		return w.result, err
	}
	buffered := bufio.NewWriterSize(countingWriter{to, &w.result.Size}, chunks.Size)
	encrypted, err := age.Encrypt(buffered, key)
	if err != nil {
		return w.result, fmt.Errorf("encrypt a backup: %w", err)
	}
	w.archive = tar.NewWriter(encrypted)
	if err := w.writeAll(ctx); err != nil {
		return w.result, err // the final chunk is omitted, so readers detect that the file is incomplete
	}
	err = errors.Join(w.archive.Close(), encrypted.Close(), buffered.Flush())
	return w.result, err
}

// countingWriter adds the number of bytes written to *sum.
type countingWriter struct {
	io.Writer
	sum *int64
}

func (c countingWriter) Write(p []byte) (int, error) {
	n, err := c.Writer.Write(p)
	*c.sum += int64(n)
	return n, err
}

// estimateTotal estimates the size of the backup, for progress reports. It counts the chats' log entries and
// locally stored files.
func (w *writer) estimateTotal(ctx context.Context) error {
	for _, id := range w.Chats {
		c, err := w.Begin(ctx, id)
		if err != nil {
			return err
		}
		if c == nil {
			continue
		}
		w.progress.Total += c.Entries() * entryWeight
		for _, m := range c.Files {
			for file, size := range m.Files {
				if w.Files != nil && w.Files.Has(file) {
					w.progress.Total += uint64(size)
				}
			}
		}
	}
	return nil
}

// advance adds the given number of bytes to the backup's progress, and calls the progress callback.
func (w *writer) advance(by int) {
	w.progress.Done = min(w.progress.Done+uint64(by), w.progress.Total)
	w.report(w.progress)
}

// writeAll writes the account, every chat and the end marker to the archive. If a chat's log is rolled back
// meanwhile, that chat is written again.
func (w *writer) writeAll(ctx context.Context) error {
	if w.Server != nil {
		return w.writeServer(ctx)
	}
	if err := w.writeJSON(accountName, account{Version: version, Account: w.Account, Protection: w.Protection}); err != nil {
		return err
	}
	for _, id := range w.Chats {
		err := chat.ErrMoved
		for attempt := 0; attempt < maxAttempts && errors.Is(err, chat.ErrMoved); attempt++ {
			err = w.writeChat(ctx, id, attempt > 0)
		}
		if err == nil {
			err = w.writeImports(ctx, id)
		}
		if err != nil {
			return err
		}
	}
	return w.writeJSON(endName, struct{}{})
}

// readValues returns the entries of the profile's key-value store whose names satisfy wanted.
func (w *writer) readValues(wanted func(name storekey.Profile) bool) (map[storekey.Profile][]byte, error) {
	names, err := w.Store.ValueNames()
	found := map[storekey.Profile][]byte{}
	for _, name := range names {
		if err == nil && wanted(name) {
			found[name], err = w.Store.Value(name)
		}
	}
	return found, err
}

// writeJSON writes value to the archive as a JSON entry with the given name.
func (w *writer) writeJSON(name string, value any) error {
	raw, err := json.Marshal(value)
	if err == nil {
		err = w.archive.WriteHeader(&tar.Header{Name: name, Size: int64(len(raw)), Mode: 0o600})
	}
	if err == nil {
		_, err = w.archive.Write(raw)
	}
	return err
}

// writePart writes a portion of a chat's data as the next numbered archive entry.
func (w *writer) writePart(id demes.ChatID, p part) error {
	w.parts++
	return w.writeJSON(fmt.Sprintf("%s%s/%d.json", chatPrefix, id, w.parts), p)
}

// writeChat writes a chat's log, key-value data and attachments to the backup archive. If isRetry is true, the
// output supersedes what an earlier call wrote for the chat.
func (w *writer) writeChat(ctx context.Context, id demes.ChatID, isRetry bool) error {
	c, err := w.Begin(ctx, id)
	if err != nil || c == nil && !isRetry {
		return err
	}
	if err := w.writePart(id, part{Begin: true}); err != nil || c == nil {
		return err
	}
	kept, err := w.writeLog(ctx, id, c)
	if err == nil {
		err = w.writeChatValues(id, c, kept)
	}
	if err != nil {
		return err
	}
	w.result.Chats++
	w.result.Messages += c.Messages
	for _, m := range kept {
		for file := range m.Files {
			if err := w.writeFile(ctx, file); err != nil {
				return err
			}
		}
	}
	return nil
}

// writeLog writes a chat's events and their plaintexts to the archive. It returns the written messages that have
// attachments.
func (w *writer) writeLog(ctx context.Context, id demes.ChatID, c *Chat) (map[demes.EventID]Message, error) {
	kept := map[demes.EventID]Message{}
	w.erased = map[demes.EventID]bool{}
	for ctx.Err() == nil {
		batch, err := c.Next()
		if err != nil || batch == nil {
			return kept, err
		}
		for _, content := range batch.Contents {
			if len(content.Plain) <= 1 {
				w.erased[content.Event] = true
			} else if m, has := c.Files[content.Event]; has {
				kept[content.Event] = m
			}
		}
		if err := w.writePart(id, partFromBatch(batch)); err != nil {
			return nil, err
		}
		w.advance(len(batch.Settled) * entryWeight)
	}
	return nil, ctx.Err()
}

// writeChatValues writes a chat's key-value data to the backup archive, including the profile's entries about that
// chat. backedUp lists the messages with attachments that are in the archive; data about other attachments is
// omitted.
func (w *writer) writeChatValues(id demes.ChatID, c *Chat, backedUp map[demes.EventID]Message) error {
	values, omitted := maps.Clone(c.Values()), map[string]bool{}
	for event, m := range c.Files {
		if _, has := backedUp[event]; !has {
			delete(values, m.Value)
			omitted[event.String()] = true
		}
	}
	about, err := w.readValues(func(name storekey.Profile) bool {
		return name.IsInBackupOf(id) && !slices.ContainsFunc(strings.Fields(name.String()), func(word string) bool { return omitted[word] })
	})
	if err == nil {
		err = w.writePart(id, part{Values: values})
	}
	for name, data := range about {
		if name == profile.PreferencesValue.Of(id) {
			data = withoutStars(data, w.erased)
		}
		if err == nil {
			err = w.writePart(id, part{Profile: map[storekey.Profile][]byte{name: data}}) // an app's may be large
		}
	}
	return err
}

// withoutStars returns prefs, a chat's preferences as JSON, with the given messages removed from the list of
// starred messages. Unparsable input is returned unchanged. Package view defines the format.
func withoutStars(prefs []byte, of map[demes.EventID]bool) []byte {
	var fields, stars map[string]json.RawMessage
	if json.Unmarshal(prefs, &fields) != nil || json.Unmarshal(fields["stars"], &stars) != nil {
		return prefs
	}
	for message := range of {
		delete(stars, message.String())
	}
	fields["stars"], _ = json.Marshal(stars) // what was just read never fails
	prefs, _ = json.Marshal(fields)
	return prefs
}

// writeFile copies an encrypted attachment to the backup archive, unless it was already copied. A file that is
// absent or corrupt is counted as missing in the backup's result.
func (w *writer) writeFile(ctx context.Context, id demes.Hash) error {
	if w.files[id] {
		return nil
	}
	w.files[id] = true
	f, err := w.openFile(id)
	if errors.Is(err, fs.ErrNotExist) {
		w.result.MissingFiles++
		return nil
	} else if err != nil {
		return err
	}
	defer f.Close()
	size := int64(len(f.List))
	for i := range f.List.Len() {
		size += int64(chunks.SealedLen(i, f.Size))
	}
	if err := w.archive.WriteHeader(&tar.Header{Name: fmt.Sprintf("%s%s.%d", filePrefix, id, f.Size), Size: size, Mode: 0o600}); err != nil {
		return err
	}
	if _, err := w.archive.Write(f.List); err != nil {
		return err
	}
	whole, err := w.writeChunks(ctx, f)
	if whole {
		w.result.Files++
	} else {
		w.result.MissingFiles++
	}
	return err
}

func (w *writer) openFile(id demes.Hash) (*blob.File, error) {
	if w.Files == nil || !w.Files.Has(id) {
		return nil, fs.ErrNotExist
	}
	return w.Files.Open(id)
}

// writeChunks copies a file's encrypted chunks to the archive and reports whether all were intact. A corrupt chunk
// is written as it is, and skipped on restore.
func (w *writer) writeChunks(ctx context.Context, f *blob.File) (whole bool, _ error) {
	whole, buffer := true, make([]byte, min(chunks.SealedSize, chunks.SealedLen(0, f.Size)))
	for i := range f.List.Len() {
		sealed, err := f.Read(i, buffer)
		if errors.Is(err, chunks.ErrAltered) {
			whole, err = false, nil
		}
		if err == nil {
			_, err = w.archive.Write(sealed)
		}
		if err = errors.Join(err, ctx.Err()); err != nil {
			return false, err
		}
		w.advance(len(sealed))
	}
	return whole, nil
}
