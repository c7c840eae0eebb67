package parse

import (
	"archive/zip"
	"io"

	"github.com/demes-chat/demes"
)

// EachFile calls visit once for each file of the bundle, until it returns an error.
func (b *Bundle) EachFile(visit func(demes.ImportedFile, *io.SectionReader) error) error {
	seen := map[int]bool{}
	for at := range b.ends {
		page, err := b.page(at)
		if err != nil {
			return err
		}
		for _, m := range page {
			if !b.hasFile(m) || seen[m.Entry] {
				continue
			}
			seen[m.Entry] = true
			content, err := b.content(m)
			if err == nil {
				err = visit(*m.File, content)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// omitted is the size of a file that Rewrite leaves out.
const omitted = -1

// Rewrite writes a copy of the bundle, in which each file is what replace returns for it. If that is nil, the file
// counts as missing. The digest stays, so the copy counts as the same import.
func (b *Bundle) Rewrite(to io.Writer, replace func(demes.ImportedFile, *io.SectionReader) (io.Reader, error)) error {
	w := &writer{Writer: zip.NewWriter(to)}
	sizes := map[int]int64{} // of the files that are written, by entry
	manifest := b.Manifest
	for at := range b.ends {
		page, err := b.page(at)
		if err != nil {
			return err
		}
		for i, m := range page {
			if !b.hasFile(m) {
				continue
			}
			if _, isWritten := sizes[m.Entry]; !isWritten {
				if sizes[m.Entry], err = b.rewriteFile(w, m, replace); err != nil {
					return err
				}
			}
			m.File.Size = sizes[m.Entry]
			if m.File.Size == omitted {
				page[i].File, page[i].Entry, page[i].Sum, page[i].Missing = nil, 0, 0, true
				manifest.Summary.Files--
				manifest.Summary.Missing++
			}
		}
		w.page = page
		if err := w.endPage(); err != nil {
			return err
		}
	}
	if err := w.putJSON(manifestName, manifest); err != nil {
		return err
	}
	return w.Close()
}

func (b *Bundle) rewriteFile(w *writer, m stored, replace func(demes.ImportedFile, *io.SectionReader) (io.Reader, error)) (size int64, err error) {
	content, err := b.content(m)
	if err != nil {
		return 0, err
	}
	replacement, err := replace(*m.File, content)
	if err != nil {
		return 0, err
	}
	if replacement == nil {
		return omitted, nil
	}
	part, err := w.createFile(m.Entry)
	if err != nil {
		return 0, err
	}
	return io.Copy(part, replacement)
}
