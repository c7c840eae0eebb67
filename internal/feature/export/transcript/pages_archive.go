package transcript

import (
	"archive/zip"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/demes-chat/demes/internal/wire"
)

var errIndexAlone = errors.New("it is only the list of a saved chat's pages. Choose the whole ZIP")

// NewPagedArchive begins an archive with pages by month for m, and gives m the format of those.
func NewPagedArchive(to io.Writer, m *Transcript) *Archive {
	m.Format = formatPages
	return &Archive{zip: zip.NewWriter(to), keepsTarEnding: true}
}

// FinishPages writes the pages, the proof, and the archive's directory.
func (a *Archive) FinishPages(m *Transcript, options PageOptions, now time.Time) (err error) {
	m.Locale, err = newLocale(m, options)
	if err == nil {
		err = m.choosePagesFormat()
	}
	if err != nil {
		return err
	}
	create := func(name string, limit *limitWriter) (io.Writer, error) {
		to, err := a.zip.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: now})
		return io.MultiWriter(limit, to), err
	}
	allPages := &limitWriter{left: MaxFile}
	err = m.renderPages(func(name string, content []byte) error {
		to, err := create(name, allPages)
		if err == nil {
			_, err = to.Write(content)
		}
		return err
	})
	if err != nil {
		return err
	}
	to, err := create(ProofName, &limitWriter{left: MaxFile})
	if err != nil {
		return err
	}
	if err := m.WriteJSON(to); err != nil {
		return err
	}
	return a.zip.Close()
}

// verifyPages checks that an archive has the pages that follow from its proof, and removes them from members.
func (m *Transcript) verifyPages(members map[string]*member) error {
	if err := m.Locale.check(); err != nil {
		return err
	}
	return m.renderPages(func(name string, content []byte) error {
		found, sum := members[name], sha256.Sum256(content)
		delete(members, name)
		hasSize := found != nil && found.size == uint64(len(content))
		switch {
		case hasSize && hasSum(found, hex.EncodeToString(sum[:])):
			return nil
		case m.hasNewer:
			return wire.ErrNewer
		case found == nil:
			return fmt.Errorf("%q was taken out", name)
		}
		return fmt.Errorf("%q was changed", name)
	})
}
