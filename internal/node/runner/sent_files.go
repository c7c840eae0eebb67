package runner

import (
	"encoding/binary"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/feature/miniapp"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/replicate"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// filePrefix starts the names of the chat's values that list a message's files.
var filePrefix = storekey.NewChatPrefix("file:", storekey.OfChat, storekey.KeptOnRejoin)

// sentFiles indexes the files of one chat by message, so that the log need not be searched for them. It derives
// the index from the chat's write batches, and adds its updates to them: a message and its index entry are
// persisted, and deleted, atomically. Only the chat's goroutine uses it.
type sentFiles struct {
	cfg     *Config
	chat    demes.ChatID
	known   map[demes.EventID][]sentFile
	owed    map[demes.EventID]owedFiles  // of the messages that are deleted on this device
	changed map[demes.EventID][]sentFile // the previous files, also owed ones, of messages whose change is not persisted yet
	imports sentImports

	isStopped bool // the chat does not run, and so serves no file
}

// sentFile is a file of a message.
type sentFile struct {
	id   demes.Hash
	size int64
}

// sentFileSize is the encoded size of a sentFile, in bytes.
const sentFileSize = len(demes.Hash{}) + 8

func newSentFiles(cfg *Config, chat demes.ChatID) *sentFiles {
	return &sentFiles{
		cfg: cfg, chat: chat, imports: newSentImports(),
		known: map[demes.EventID][]sentFile{}, owed: map[demes.EventID]owedFiles{}, changed: map[demes.EventID][]sentFile{},
	}
}

// restore loads the index of each message's attachments from a chat's persisted state, and registers those files
// for replication.
func (s *sentFiles) restore(saved *journal.Saved) {
	if s.cfg.Drive == nil {
		return
	}
	for event, files := range filesOf(saved) {
		s.known[event] = files
		s.imports.update(event, files)
		for _, f := range files {
			s.cfg.Drive.Add(replicate.Message{Chat: s.chat, Event: event}, f.id, f.size)
		}
	}
	s.restoreOwed(saved)
}

// filesOf returns the attachments of each message that has any, as recorded in a chat's persisted state.
func filesOf(saved *journal.Saved) map[demes.EventID][]sentFile {
	all := map[demes.EventID][]sentFile{}
	for name, data := range saved.Values {
		text, is := filePrefix.Cut(name)
		event, err := demes.ParseEventID(text)
		if is && err == nil && len(data) >= sentFileSize {
			all[event] = decodeFiles(data)
		}
	}
	return all
}

func encodeFiles(files []sentFile) (data []byte) {
	for _, f := range files {
		data = binary.BigEndian.AppendUint64(append(data, f.id[:]...), uint64(f.size))
	}
	return data
}

func decodeFiles(data []byte) (files []sentFile) {
	for one := range slices.Chunk(data, sentFileSize) {
		if len(one) == sentFileSize {
			files = append(files, sentFile{demes.Hash(one[:32]), int64(binary.BigEndian.Uint64(one[32:]))})
		}
	}
	return files
}

// addTo updates the index of attachments for the messages that write batch b adds or deletes. It appends the index
// writes to b, so that both are persisted atomically.
func (s *sentFiles) addTo(b *journal.Batch) {
	if s.cfg.Drive == nil {
		return
	}
	s.forgetEndedDebts(b)
	if b.DeleteContents {
		for event := range s.known {
			s.set(b, event, nil)
		}
		for event := range s.owed {
			s.setOwed(b, event, owedFiles{})
		}
	}
	for _, item := range b.Outbox {
		if item.Kind == demes.KindMessage {
			s.set(b, demes.EventID{Device: s.cfg.Drive.Self, Seq: item.Seq}, filesIn(item.Payload))
		}
	}
	for _, content := range b.Contents {
		switch {
		case content.Amends:
			continue
		case contents.IsErasedHere(content.Plain):
			s.keepOwed(b, content.Event)
		default:
			s.setOwed(b, content.Event, owedFiles{})
		}
		s.set(b, content.Event, filesIn(content.Plain))
	}
	for _, event := range b.Forget {
		s.set(b, event, nil)
		s.setOwed(b, event, owedFiles{})
	}
}

// set replaces a message's entry in the index of attachments, and appends the write to batch b. An empty list of
// files deletes the entry.
func (s *sentFiles) set(b *journal.Batch, event demes.EventID, files []sentFile) {
	if slices.Equal(files, s.known[event]) {
		return
	}
	s.recordChange(event)
	s.imports.update(event, files)
	if len(files) == 0 {
		delete(s.known, event)
		// If the attachment was a mini app, the data that it saved is deleted too.
		if err := miniapp.Forget(s.cfg.Store, s.chat, event); err != nil {
			s.cfg.Log.Warn("what a deleted app has stored is still there", "chat", s.chat.Short(), "err", err)
		}
	} else {
		s.known[event] = files
	}
	b.Put = append(b.Put, journal.Put{Key: filePrefix.With(event.String()), Data: encodeFiles(files)})
}

// recordChange remembers a message's files before their first change in a batch.
func (s *sentFiles) recordChange(event demes.EventID) {
	if _, isNoted := s.changed[event]; !isNoted {
		s.changed[event] = slices.Concat(s.known[event], s.owed[event].files)
	}
}

// commitChanges notifies file replication of the files added and removed since the last call. Call it once those
// changes are persisted.
func (s *sentFiles) commitChanges() {
	for event, before := range s.changed {
		m, now := replicate.Message{Chat: s.chat, Event: event}, s.known[event]
		for _, f := range now {
			s.cfg.Drive.Add(m, f.id, f.size)
		}
		s.registerOwed(event)
		for _, f := range before {
			if !slices.Contains(now, f) && !slices.Contains(s.owed[event].files, f) {
				s.cfg.Drive.Drop(m, f.id)
			}
		}
	}
	clear(s.changed)
}

// has reports whether one of the messages has a file.
func (s *sentFiles) has(id demes.Hash) bool {
	for _, files := range s.known {
		if slices.ContainsFunc(files, func(f sentFile) bool { return f.id == id }) {
			return true
		}
	}
	return false
}

// filesIn returns the files in a message's plaintext, with the reduced copies of its photos.
func filesIn(plain []byte) (out []sentFile) {
	for _, f := range wire.StoredFilesIn(plain) {
		out = append(out, sentFile{wire.HashOf(f.GetId()), int64(f.GetSize())})
	}
	return out
}
