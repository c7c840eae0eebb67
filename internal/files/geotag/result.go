package geotag

import (
	"bytes"
	"io"
)

// fate is what becomes of a part of a file.
type fate int

const (
	zeroed fate = iota
	copied
	edited
)

// result reads a file as its plan leaves it.
type result struct {
	source io.ReaderAt
	kept   []span
	edits  []edit
	end    int64     // up to where zeros follow the last part
	at     int64     // in the source: the end of the current part
	part   io.Reader // nil between parts
}

func (r *result) more() bool { return len(r.kept)+len(r.edits) > 0 || r.at < r.end }

// next steps to the next part. If parts overlap, it returns one of a negative size.
func (r *result) next() (part edit, how fate) {
	if len(r.kept)+len(r.edits) == 0 {
		part.at = r.end
	} else if len(r.edits) == 0 || len(r.kept) > 0 && r.kept[0].at < r.edits[0].at {
		part, how = edit{span: r.kept[0]}, copied
	} else {
		part, how = r.edits[0], edited
	}
	switch {
	case part.at != r.at:
		part, how = edit{span: span{r.at, part.at}}, zeroed
	case how == copied:
		r.kept = r.kept[1:]
	default:
		r.edits = r.edits[1:]
	}
	r.at = part.end
	return part, how
}

func (r *result) Read(b []byte) (int, error) {
	if r.part == nil {
		if !r.more() {
			return 0, io.EOF
		}
		switch part, how := r.next(); how {
		case copied:
			r.part = io.NewSectionReader(r.source, part.at, part.size())
		case edited:
			r.part = bytes.NewReader(part.with)
		case zeroed:
			r.part = io.LimitReader(zeros{}, part.size())
		}
	}
	n, err := r.part.Read(b)
	if err != io.EOF {
		return n, err
	}
	for r.part = nil; len(r.edits) > 0 && r.edits[0].at == r.at && len(r.edits[0].with) == 0; {
		r.next() // nothing is read of what is cut out
	}
	if n == 0 {
		return r.Read(b)
	}
	return n, nil
}

type zeros struct{}

func (zeros) Read(b []byte) (int, error) {
	clear(b)
	return len(b), nil
}
