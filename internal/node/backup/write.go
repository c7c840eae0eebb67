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
)

const (
	// entryWeight is about how many bytes of files take as long as an entry of a log.
	entryWeight = 8 << 10
	// maxAttempts is how often a chat is begun while its log keeps being taken back.
	maxAttempts = 5
)

// Source is what a backup is made of.
type Source struct {
	Account []byte // the content of an exported account
	Store   journal.Store
	Files   *blob.Store // nil: there are none
	Chats   []demes.ChatID
	// Begin notes where a chat stands now; nil: it was deleted.
	Begin func(ctx context.Context, id demes.ChatID) (*Chat, error)
}

// Chat is a chat to write.
type Chat struct {
	*chat.Backup
	Files map[demes.EventID]Message // the messages that have files
}

// Message is what the node stores of a message with files.
type Message struct {
	Value string // the name of the chat's value that lists them
	Files map[demes.Hash]int64
}

// writer writes one backup.
type writer struct {
	Source
	archive  *tar.Writer
	result   demes.BackupResult
	parts    int
	files    map[demes.Hash]bool    // that were looked for
	erased   map[demes.EventID]bool // the events of the present chat that were written without their content
	progress demes.Progress
	report   func(demes.Progress)
}

// Write writes a backup while the node goes on. It calls report as it proceeds.
func Write(ctx context.Context, to io.Writer, key Key, from Source, report func(demes.Progress)) (demes.BackupResult, error) {
	w := &writer{Source: from, files: map[demes.Hash]bool{}, report: report}
	if err := w.measure(ctx); err != nil {
		return w.result, err
	}
	buffered := bufio.NewWriterSize(counter{to, &w.result.Size}, chunks.Size)
	encrypted, err := age.Encrypt(buffered, key)
	if err != nil {
		return w.result, fmt.Errorf("encrypt a backup: %w", err)
	}
	w.archive = tar.NewWriter(encrypted)
	if err := w.all(ctx); err != nil {
		return w.result, err // without its last chunk, nobody takes the file for complete
	}
	err = errors.Join(w.archive.Close(), encrypted.Close(), buffered.Flush())
	return w.result, err
}

// counter adds up what is written.
type counter struct {
	io.Writer
	sum *int64
}

func (c counter) Write(p []byte) (int, error) {
	n, err := c.Writer.Write(p)
	*c.sum += int64(n)
	return n, err
}

// measure finds out how much there is to do.
func (w *writer) measure(ctx context.Context) error {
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

func (w *writer) advance(by int) {
	w.progress.Done = min(w.progress.Done+uint64(by), w.progress.Total)
	w.report(w.progress)
}

func (w *writer) all(ctx context.Context) (err error) {
	first := account{Version: version, Account: w.Account}
	if first.Settings, err = w.values(func(name string) bool { return slices.Contains(settings, name) }); err != nil {
		return err
	}
	if err := w.json(accountName, first); err != nil {
		return err
	}
	for _, id := range w.Chats {
		err := chat.ErrMoved
		for attempt := 0; attempt < maxAttempts && errors.Is(err, chat.ErrMoved); attempt++ {
			err = w.chat(ctx, id, attempt > 0)
		}
		if err != nil {
			return err
		}
	}
	return w.json(endName, struct{}{})
}

// values reads some values of the profile.
func (w *writer) values(wanted func(name string) bool) (map[string][]byte, error) {
	names, err := w.Store.ValueNames()
	found := map[string][]byte{}
	for _, name := range names {
		if err == nil && wanted(name) {
			found[name], err = w.Store.Value(name)
		}
	}
	return found, err
}

func (w *writer) json(name string, value any) error {
	raw, err := json.Marshal(value)
	if err == nil {
		err = w.archive.WriteHeader(&tar.Header{Name: name, Size: int64(len(raw)), Mode: 0o600})
	}
	if err == nil {
		_, err = w.archive.Write(raw)
	}
	return err
}

func (w *writer) part(id demes.ChatID, p part) error {
	w.parts++
	return w.json(fmt.Sprintf("%s%s/%d.json", chatPrefix, id, w.parts), p)
}

// chat writes a chat and its files. again says that some of it was written before.
func (w *writer) chat(ctx context.Context, id demes.ChatID, again bool) error {
	c, err := w.Begin(ctx, id)
	if err != nil || c == nil && !again {
		return err
	}
	if err := w.part(id, part{Begin: true}); err != nil || c == nil {
		return err
	}
	kept, err := w.log(ctx, id, c)
	if err == nil {
		err = w.chatValues(id, c, kept)
	}
	if err != nil {
		return err
	}
	w.result.Chats++
	w.result.Messages += c.Messages
	for _, m := range kept {
		for file := range m.Files {
			if err := w.file(ctx, file); err != nil {
				return err
			}
		}
	}
	return nil
}

// log writes the events and contents of a chat. It returns those of its messages with files that it has written.
func (w *writer) log(ctx context.Context, id demes.ChatID, c *Chat) (map[demes.EventID]Message, error) {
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
		if err := w.part(id, partOf(batch)); err != nil {
			return nil, err
		}
		w.advance(len(batch.Settled) * entryWeight)
	}
	return nil, ctx.Err()
}

// chatValues writes the values of a chat, and those of the profile about it. It leaves out what belongs to
// a message that the backup does not have: the list of its files, its star, and what its app has stored.
func (w *writer) chatValues(id demes.ChatID, c *Chat, kept map[demes.EventID]Message) error {
	values, omitted := maps.Clone(c.Values()), map[string]bool{}
	for event, m := range c.Files {
		if _, has := kept[event]; !has {
			delete(values, m.Value)
			omitted[event.String()] = true
		}
	}
	about, err := w.values(func(name string) bool {
		return isAbout(name, id) && !slices.ContainsFunc(strings.Fields(name), func(word string) bool { return omitted[word] })
	})
	if err == nil {
		err = w.part(id, part{Values: values})
	}
	for name, data := range about {
		if name == "desk "+id.String() {
			data = withoutStars(data, w.erased)
		}
		if err == nil {
			err = w.part(id, part{Profile: map[string][]byte{name: data}}) // an app's may be large
		}
	}
	return err
}

// withoutStars returns a desk, as package view stores it, without the stars of some messages.
func withoutStars(desk []byte, of map[demes.EventID]bool) []byte {
	var fields, stars map[string]json.RawMessage
	if json.Unmarshal(desk, &fields) != nil || json.Unmarshal(fields["stars"], &stars) != nil {
		return desk
	}
	for message := range of {
		delete(stars, message.String())
	}
	fields["stars"], _ = json.Marshal(stars) // what was just read never fails
	desk, _ = json.Marshal(fields)
	return desk
}

// file writes a file as it is stored: encrypted under the key in its message.
func (w *writer) file(ctx context.Context, id demes.Hash) error {
	if w.files[id] {
		return nil
	}
	w.files[id] = true
	f, err := w.open(id)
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
	whole, err := w.chunks(ctx, f)
	if whole {
		w.result.Files++
	} else {
		w.result.MissingFiles++
	}
	return err
}

func (w *writer) open(id demes.Hash) (*blob.File, error) {
	if w.Files == nil || !w.Files.Has(id) {
		return nil, fs.ErrNotExist
	}
	return w.Files.Open(id)
}

// chunks writes the chunks of a file. One that the disk has altered is written as it is, and not restored.
func (w *writer) chunks(ctx context.Context, f *blob.File) (whole bool, _ error) {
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
