package imports

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
	"github.com/demes-chat/demes/internal/journal"
)

// fetchTimeout is how long listing waits for imports that are not stored locally.
const fetchTimeout = 3 * time.Second

// item is a chat history that was imported from another messenger, on this device or by another member.
type item struct {
	demes.ImportView
	manifest parse.Manifest // empty if it cannot be read
	own      *file          // the local file; nil: the import exists only in a message
	copies   []demes.Hash   // further local files with the same content, from other devices of the user
	isHere   bool
	byMail   bool  // it is on its way through the mailbox
	size     int64 // of a shared import's file
	age      int   // 1 for the newest shared import, 2 for the one before; 0 if it is not shared
}

var errUnknown = journal.ErrUnknownImport

// sources lists the histories imported into a chat from other messengers, without opening their files. Those
// imported on this device come first, followed by those that members sent as attachments.
func (im *Imports) sources(ctx context.Context, chat demes.ChatID) (all []item, err error) {
	me := im.node.Describe()
	hasImports := im.local != nil && !me.Keeper
	if _, err := im.node.Chat(ctx, chat); err != nil || !hasImports {
		return nil, err
	}
	own, err := im.local.filesOf(chat)
	if err != nil {
		return nil, err
	}
	for _, f := range own {
		all = append(all, item{ImportView: demes.ImportView{ID: f.ID.String(), Mine: true, By: &demes.Peer{Device: me.Device, Name: me.Name, Account: me.Account}}, own: &f, isHere: true})
	}
	shared, err := im.node.SharedImports(ctx, chat)
	if err != nil {
		return nil, err
	}
	for i, sent := range shared {
		f := sent.Files[0]
		hasRoom := len(all) < len(own)+MaxImports
		if hasRoom && !slices.ContainsFunc(all, func(one item) bool { return one.ID == f.ID }) {
			summary := demes.ImportView{ID: f.ID, Mine: sent.Author.Account == me.Account, By: &sent.Author, Message: sent.ID}
			all = append(all, item{ImportView: summary, isHere: f.Here, byMail: f.Waits == demes.WaitsForMailbox, size: f.Size, age: i + 1})
		}
	}
	return all, nil
}

// list returns the histories imported into a chat from other messengers, with a summary of each. A history that
// one person has both imported and sent, or sent twice, is listed once.
func (im *Imports) list(ctx context.Context, chat demes.ChatID) (all []item, err error) {
	sources, err := im.sources(ctx, chat)
	fetching, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	for _, one := range sources {
		if one.isHere {
			im.describe(ctx, chat, &one)
		} else {
			im.describe(fetching, chat, &one)
		}
		same := slices.IndexFunc(all, func(other item) bool {
			return one.Problem == nil && other.Problem == nil && other.origin() == one.origin()
		})
		if same < 0 {
			all = append(all, one)
			continue
		}
		if one.own != nil {
			all[same].copies = append(all[same].copies, one.own.ID)
		}
		if all[same].Message == "" {
			all[same].Message, all[same].age = one.Message, one.age
		}
	}
	return all, errors.Join(err, im.saveMessageIDs(all), ctx.Err())
}

// saveMessageIDs records which chat message shared each of this device's imported histories, where that is not
// saved yet.
func (im *Imports) saveMessageIDs(all []item) error {
	for _, one := range all {
		// The id is missing if an earlier release or another of the user's devices shared the history.
		if one.own == nil || one.Message == "" || one.own.Message != "" {
			continue
		}
		for _, id := range append(one.copies, one.own.ID) {
			if err := im.local.setMessageID(id, one.Message); err != nil {
				return err
			}
		}
	}
	return nil
}

// describe opens an imported chat history and fills in the item's summary and manifest. If the history cannot be
// read, it sets the item's Problem field instead.
func (im *Imports) describe(ctx context.Context, chat demes.ChatID, one *item) {
	said := demes.ImportView{People: []string{}, Authors: []demes.ImportAuthor{}}
	m, err := im.manifest(ctx, chat, *one)
	var known *demes.Error
	switch {
	case err == nil:
		said, one.manifest = m.Summary, m
		said.Whole = new(m.Extent())
		for _, origin := range m.Later.Origins {
			said.KeepsIDs = append(said.KeepsIDs, origin.Device().String())
		}
		said.LastMessage = demes.EventID{Device: one.origin().Device(), Seq: uint64(said.Messages)}.String()
	case errors.As(err, &known) && (one.isHere || known.Code != demes.CodeUnreachable):
		said.Problem = known.View()
	case one.byMail:
		said.Problem = demes.Problem(demes.CodeUnreachable, "This import is not on this device yet", "It arrives by mailbox.").View()
	default:
		said.Problem = demes.Problem(demes.CodeUnreachable, "This import is not on this device yet", "It comes when a member who has it can connect.").View()
	}
	said.ID, said.By, said.Mine, said.Message = one.ID, one.By, one.Mine, one.Message
	said.Size = one.size
	if one.own != nil {
		said.Size = one.own.Size
	}
	one.ImportView = said
}

// manifest returns the manifest of an import, from the cache if possible.
func (im *Imports) manifest(ctx context.Context, chat demes.ChatID, one item) (parse.Manifest, error) {
	key := importKey{chat, one.ID}
	if m, known := im.summaries.get(key); known {
		return m, nil
	}
	b, err := im.open(ctx, chat, one)
	if err != nil {
		return parse.Manifest{}, err
	}
	im.summaries.put(key, b.Manifest)
	return b.Manifest, b.Close()
}

// find returns the imported chat history with the given id, including its summary.
func (im *Imports) find(ctx context.Context, chat demes.ChatID, id string) (item, error) {
	all, err := im.list(ctx, chat)
	return findByID(all, id, err)
}

// findByID searches the list all for the imported chat history with the given id, and returns errUnknown if there
// is none. A non-nil err, from building the list, is returned unchanged.
func findByID(all []item, id string, err error) (item, error) {
	at := slices.IndexFunc(all, func(one item) bool { return one.ID == id })
	if err != nil {
		return item{}, err
	} else if at < 0 {
		return item{}, errUnknown
	}
	return all[at], nil
}

// opened is a parsed import with the closer of its file.
type opened struct {
	*parse.Bundle
	io.Closer
}

// openByID opens the imported chat history with the given id for reading. Reads fail once ctx is done.
func (im *Imports) openByID(ctx context.Context, chat demes.ChatID, id string) (opened, error) {
	all, err := im.sources(ctx, chat)
	one, err := findByID(all, id, err)
	if err != nil {
		return opened{}, err
	}
	return im.open(ctx, chat, one)
}

// open opens and parses an imported chat history. It reads the local file if there is one, and otherwise the
// attachment that a member sent.
func (im *Imports) open(ctx context.Context, chat demes.ChatID, one item) (_ opened, err error) {
	var from content
	var size int64
	if one.own != nil {
		from, err = im.local.open(ctx, *one.own)
		size = one.own.Size
	} else {
		id, _ := demes.ParseHash(one.ID) // the node formatted it, so it parses
		view, sent, failed := im.node.OpenFile(ctx, chat, id)
		from, size, err = &seekingReaderAt{ReadSeekCloser: sent}, view.Size, failed
	}
	if err != nil {
		return opened{}, err
	}
	b, err := parse.Open(from, size)
	if err != nil {
		_ = from.Close()
	}
	return opened{b, from}, err
}

// content is an open file.
type content interface {
	io.ReaderAt
	io.Closer
}

// seekingReaderAt adapts the file of a message to io.ReaderAt. Parts that are not stored locally are fetched on
// demand.
type seekingReaderAt struct {
	mu sync.Mutex
	io.ReadSeekCloser
}

// ReadAt seeks to offset at and fills p. It is safe for concurrent use.
func (s *seekingReaderAt) ReadAt(p []byte, at int64) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, err := s.Seek(at, io.SeekStart); err != nil {
		return 0, err
	}
	n, err := io.ReadFull(s.ReadSeekCloser, p)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		err = io.EOF
	}
	return n, err
}
