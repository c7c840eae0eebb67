// Package outgoing decides which bytes of a file leave this device: by default, none that could reveal where a
// photo or video was taken (spec/security.md#the-place-in-photos-and-videos).
//
// The node stores every attachment in one function, which calls Examine unless the user has chosen the original.
// So a new feature that sends files is covered automatically. The tests of this package fail when code gets a file
// or a picture into a message in another way.
package outgoing

import (
	"errors"
	"io"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
	"github.com/demes-chat/demes/internal/files/geotag"
)

// Plan describes the removal of a file's location metadata.
type Plan struct {
	Place demes.Place
	// Rewrite returns the cleaned content to send instead of the examined one. The caller closes it. Rewrite is nil if
	// nothing changes.
	Rewrite func() io.ReadCloser
}

// IsSafe reports whether following the plan leaves no location in what is sent.
func (p Plan) IsSafe() bool { return p.Place != demes.PlaceUnsure || p.Rewrite != nil }

// Examine scans a file for location metadata, and returns a plan for removing it. In an archive of imported chat
// history, it scans each contained file. It returns only I/O errors.
func Examine(content io.ReaderAt, size int64, file demes.NewFile) (Plan, error) {
	if file.Type == demes.ImportType {
		return examineImport(content, size)
	}
	plan, err := geotag.Examine(content, size, file.Name, file.Type)
	if err != nil || plan.Outcome != demes.PlaceRemoved {
		return Plan{Place: plan.Outcome}, err
	}
	return Plan{plan.Outcome, func() io.ReadCloser { return io.NopCloser(plan.Reader()) }}, nil
}

// examineImport plans the removal of location metadata from each file in an archive of imported chat history. A
// file that cannot be cleaned is left out, and the plan's Place is then PlaceUnsure.
func examineImport(content io.ReaderAt, size int64) (Plan, error) {
	outcomes := map[demes.Place]bool{}
	bundle, err := parse.Open(content, size)
	if err == nil {
		err = bundle.EachFile(func(file demes.ImportedFile, content *io.SectionReader) error {
			plan, err := geotag.Examine(content, content.Size(), file.Name, file.Type)
			outcomes[plan.Outcome] = true
			return err
		})
	}
	if errors.Is(err, &demes.Error{Code: demes.CodeBadInput}) || errors.Is(err, &demes.Error{Code: demes.CodeNeedsUpdate}) {
		return Plan{Place: demes.PlaceUnsure}, nil
	}
	if err != nil {
		return Plan{}, err
	}
	plan := Plan{Place: demes.PlaceNone}
	for _, place := range []demes.Place{demes.PlaceRemoved, demes.PlaceUnsure} {
		if outcomes[place] {
			plan = Plan{place, func() io.ReadCloser { return rewriteImport(bundle) }}
		}
	}
	return plan, nil
}

// rewriteImport streams a copy of an archive of imported chat history, with location metadata stripped from its
// files. Closing the reader ends its goroutine.
func rewriteImport(bundle *parse.Bundle) io.ReadCloser {
	from, to := io.Pipe()
	go func() {
		to.CloseWithError(bundle.Rewrite(to, func(file demes.ImportedFile, content *io.SectionReader) (io.Reader, error) {
			plan, err := geotag.Examine(content, content.Size(), file.Name, file.Type)
			if err != nil || plan.Outcome == demes.PlaceUnsure {
				return nil, err
			}
			return plan.Reader(), nil
		}))
	}()
	return from
}
