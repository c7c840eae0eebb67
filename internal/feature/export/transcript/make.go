package transcript

import (
	"errors"
	"io"
	"iter"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
)

// A line shows its message with all later edits and reactions, so the log is read twice: to verify it, and to write it.
// In between, only what may expire meanwhile is in memory. That is little more than the texts.

// Proofs are the entries of a file in their order. An error ends them.
type Proofs = iter.Seq2[Proof, error]

var (
	errNotKept = errors.New("the proofs were not kept")
	errMoved   = errors.New("the log has changed while it was written")
)

func listed(proofs []Proof) Proofs {
	return func(yield func(Proof, error) bool) {
		for _, p := range proofs {
			if !yield(p, nil) {
				return
			}
		}
	}
}

// Entries returns all proofs at once. It returns nil if they cannot be read, as after Verify.
func (m *Transcript) Entries() (all []Proof) {
	if m.proofs == nil {
		return nil
	}
	for p, err := range m.proofs {
		if err != nil {
			return nil
		}
		all = append(all, p)
	}
	return all
}

// Make verifies a part of a chat for a new file. That gets the oldest format that shows all of it.
// again gives the same entries each time that the file is written, and needs to have only what never changes of them.
func Make(h Header, entries, again Proofs) (*Transcript, error) {
	h.Format = formatStated
	m, err := begin(h)
	if err != nil {
		return nil, err
	}
	kept := &contents{others: map[int]Proof{}}
	for p, err := range entries {
		if err == nil {
			err = m.appendEntry(p)
		}
		if err != nil {
			return nil, err
		}
		kept.add(p, m.rows[len(m.rows)-1].message)
	}
	m.proofs = kept.join(again, m.hashes)
	h.Format = Format
	switch {
	case m.sharesImport:
	case h.fitsFormat() && !m.showsMore:
		m.Format = Format
	default:
		m.Format = formatFull
	}
	return m, m.readSignatures()
}

// contents are what the entries have besides their signed parts.
type contents struct {
	plains []string
	others map[int]Proof // Payload, Original and Changes, which few have
}

// add stores the content of the next entry. The entry's message, if it has one, shares the text.
func (c *contents) add(p Proof, v *Message) {
	if len(p.Payload)+len(p.Changes) > 0 || p.Original != nil {
		c.others[len(c.plains)] = Proof{Payload: p.Payload, Original: p.Original, Changes: p.Changes}
	}
	plain := string(p.Plain)
	c.plains = append(c.plains, plain)
	if v == nil {
		return
	}
	if at := strings.Index(plain, v.Text); at >= 0 {
		v.Text = plain[at : at+len(v.Text)]
	}
}

// join adds the contents to entries, which must have the hashes that were verified.
func (c *contents) join(signed Proofs, hashes []demes.Hash) Proofs {
	return func(yield func(Proof, error) bool) {
		i := 0
		for p, err := range signed {
			if err == nil && (i == len(c.plains) || ledger.NextHash(hashes[i], p.LogMs, demes.Sum(p.Body)) != hashes[i+1]) {
				err = errMoved
			}
			if err != nil {
				yield(Proof{}, err)
				return
			}
			other := c.others[i]
			p.Plain, p.Payload, p.Original, p.Changes = []byte(c.plains[i]), other.Payload, other.Original, other.Changes
			i++
			if !yield(p, nil) {
				return
			}
		}
		if i < len(c.plains) {
			yield(Proof{}, errMoved)
		}
	}
}

// maxGrowth is how many bytes of a page a byte of a proof can take: a text is escaped twice, and is in the proof.
const maxGrowth = 16

// Fits reports whether the file that write produces has at most MaxFile bytes. It calls write only if the size of
// the proofs does not decide that.
func (m *Transcript) Fits(write func(io.Writer) error) bool {
	return m.size < MaxFile/maxGrowth || !errors.Is(write(&limitWriter{left: MaxFile}), ErrTooLarge)
}

// limitWriter discards its input, and fails with ErrTooLarge after a number of bytes.
type limitWriter struct{ left int }

// Write implements io.Writer.
func (r *limitWriter) Write(p []byte) (int, error) {
	r.left -= len(p)
	if r.left < 0 {
		return 0, ErrTooLarge
	}
	return len(p), nil
}
