package parse

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/merge"
	"github.com/demes-chat/demes/internal/text/richtext"
)

// A later export is stored whole, so that it outlasts the earlier ones. What it adds to them is numbered first, and is
// all that earlier releases read. Its other messages, the repeats, follow.

// MaxOrigins limits the imports whose ids a bundle can keep.
const MaxOrigins = 1000

// Origin identifies an import on all devices. It includes the importer, because a digest is only that person's claim.
type Origin struct {
	Account string `json:"account"`
	Digest  string `json:"digest"`
}

// Device returns the first part of the ids of an import's messages.
func (o Origin) Device() demes.DeviceID {
	return sha256.Sum256([]byte("DeMes imported chat\x00" + o.Account + "\x00" + o.Digest))
}

// IsValid reports whether an origin is short, and the only one with its Device.
func (o Origin) IsValid() bool {
	return len(o.Account)+len(o.Digest) <= 256 && !strings.Contains(o.Account, "\x00")
}

// Ref is the id of an imported message, with its origin as an index into a list. The zero value is no id.
type Ref struct {
	Origin int32 `json:"origin"`
	Number int32 `json:"number"`
}

// Later is the part of a manifest that relates an export to earlier ones.
type Later struct {
	Extent  demes.ImportExtent `json:"extent"`
	Repeats []int              `json:"repeats"` // continues Manifest.Pages
	Origins []Origin           `json:"origins"`
}

// Outline is what merging needs of an export. Its slices are in the export's order.
type Outline struct {
	Fingerprints []merge.Fingerprint
	Was          []Ref // the id that each message had before this export
	Origins      []Origin
}

// fingerprintOf ignores the escapes of a text, which the imports of earlier releases lack.
func fingerprintOf(m demes.ImportedMessage, file merge.FileSum) merge.Fingerprint {
	m.Text = richtext.Unescape(m.Text)
	return merge.FingerprintOf(m, file)
}

// Outline returns the outline of an export, without ids.
func (e *Export) Outline() (Outline, error) {
	o := Outline{Fingerprints: make([]merge.Fingerprint, 0, e.Summary.Messages), Was: make([]Ref, e.Summary.Messages)}
	err := e.messages(func(m demes.ImportedMessage, file *member) error {
		var sum merge.FileSum
		if file != nil {
			sum = file.sum
		}
		o.Fingerprints = append(o.Fingerprints, fingerprintOf(m, sum))
		return nil
	}, func(entry) {})
	return o, explain(err)
}

// Outline reads all pages of a bundle, and calls progress after each. isHere says that its files can be read too.
func (b *Bundle) Outline(isHere bool, progress func()) (Outline, error) {
	count := b.Extent().Messages
	o := Outline{Fingerprints: make([]merge.Fingerprint, count), Was: make([]Ref, count), Origins: b.Later.Origins}
	for at := range b.ends {
		page, err := b.page(at)
		if err != nil {
			return Outline{}, err
		}
		for _, m := range page {
			i := cmp.Or(m.Place, m.Number) - 1
			isFree := i >= 0 && i < count && o.Fingerprints[i].Number == 0
			hasOrigin := m.Was.Origin >= 0 && int(m.Was.Origin) < len(o.Origins)
			hasValidID := m.Was == Ref{} || m.Was.Number > 0 && hasOrigin
			if !isFree || !hasValidID {
				return Outline{}, errDamaged
			}
			sum, err := b.fileSum(m, isHere)
			if err != nil {
				return Outline{}, err
			}
			o.Fingerprints[i], o.Was[i] = fingerprintOf(m.ImportedMessage, sum), m.Was
		}
		progress()
	}
	return o, nil
}

// TextSize returns how many bytes Outline would unpack.
func (b *Bundle) TextSize() (size int64) {
	for at := range b.ends {
		if part := b.parts[pageName(at)]; part != nil {
			size += int64(min(part.UncompressedSize64, maxPartSize))
		}
	}
	return size
}

// IsLater reports whether a bundle has repeats, or the ids of another import.
func (m Manifest) IsLater() bool { return len(m.Later.Repeats) > 0 || len(m.Later.Origins) > 0 }

// PageCount returns the number of pages, with those of the repeats.
func (m Manifest) PageCount() int { return len(m.Pages) + len(m.Later.Repeats) }

// Extent describes all messages of a bundle, with its repeats.
func (m Manifest) Extent() demes.ImportExtent {
	if len(m.Later.Repeats) > 0 {
		return m.Later.Extent
	}
	return extentOf(m.Summary)
}

// Extent describes all messages of an export, with its repeats.
func (e *Export) Extent() demes.ImportExtent { return extentOf(cmp.Or(e.whole, e).Summary) }

func extentOf(s demes.ImportView) demes.ImportExtent {
	return demes.ImportExtent{Messages: s.Messages, Files: s.Files, First: s.First, Last: s.Last, Authors: s.Authors}
}

// After returns the export as a later one. Its summary describes the messages for which isAdded is true, and
// Summary.Known counts the others. They keep the ids of the outline.
func (e *Export) After(isAdded []bool, outline Outline) (*Export, error) {
	later := *e
	later.whole, later.isIncluded, later.was, later.origins = e, isAdded, outline.Was, outline.Origins
	if !slices.Contains(isAdded, false) {
		return &later, nil
	}
	if err := later.count(); err != nil {
		return nil, explain(err)
	}
	later.Digest = fmt.Sprintf("%x", sha256.Sum256([]byte(later.Digest+e.Digest)))
	later.InheritAccounts(e.Summary.Authors)
	return &later, nil
}

// InheritAccounts gives the authors who have no account that of their namesake in another export.
func (e *Export) InheritAccounts(from []demes.ImportAuthor) {
	accounts := map[string]string{}
	for _, a := range from {
		accounts[a.Name] = a.Account
	}
	for i, a := range e.Summary.Authors {
		e.Summary.Authors[i].Account = cmp.Or(a.Account, accounts[a.Name])
	}
}

// writeMessages writes the pages of the added messages, or of the repeats.
func (e *Export) writeMessages(w *writer, added bool) error {
	err := cmp.Or(e.whole, e).messages(func(m demes.ImportedMessage, file *member) error {
		one := stored{ImportedMessage: m}
		if e.whole == nil {
			return w.add(one, file)
		}
		if e.isIncluded[m.Number-1] != added {
			return nil
		}
		one.Was = e.was[m.Number-1]
		return w.add(one, file)
	}, func(entry) {})
	return cmp.Or(err, w.endPage())
}
