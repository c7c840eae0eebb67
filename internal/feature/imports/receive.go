package imports

import (
	"context"
	"errors"
	"io"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
	"github.com/demes-chat/demes/internal/files/blob"
)

var errNoRoom = demes.Problem(demes.CodeStorageFull, "There is not enough space for this export",
	"While DeMes reads it, it needs as much free space as the export takes, and up to 2 GB more.")

// errCutOff is the cause of the error for an export whose bytes stop coming.
var errCutOff = errors.New("the export is cut off")

func cutOff(cause error) error {
	return &demes.Error{Code: demes.CodeBadInput, Title: "The file did not arrive completely", Detail: "Send the file again.", Cause: errors.Join(errCutOff, cause)}
}

// received is an export with random access, since an archive has its directory at the end.
type received struct {
	io.ReaderAt
	size    int64
	release func()
}

// receive reads an export in place if body is an io.ReaderAt, as the file that a browser app's user has chosen is.
// Otherwise it stores a temporary copy.
func (im *Imports) receive(ctx context.Context, how demes.NewImport, size int64, body io.Reader) (received, error) {
	file, canSeek := body.(io.ReaderAt)
	isInPlace := canSeek && size >= 0
	if !im.local.hasRoomFor(im.roomFor(how, size, isInPlace)) {
		return received{}, errNoRoom
	}
	if isInPlace {
		return received{inPlace{ctx, file}, size, func() {}}, nil
	}
	return im.copyExport(ctx, body)
}

// roomFor returns how many free bytes an import needs at its peak.
func (im *Imports) roomFor(how demes.NewImport, size int64, isInPlace bool) int64 {
	export := size - how.Oversized
	bundle := min(export, parse.MaxSize)
	room := bundle - im.checkpoints.get().Draft.Size()
	switch {
	case !isInPlace:
		return room + export
	case how.Share:
		return room + bundle // the message's copy
	}
	return room
}

// copyExport stores an export as an encrypted temporary file.
func (im *Imports) copyExport(ctx context.Context, body io.Reader) (received, error) {
	filtered := parse.NewUpload(body)
	upload, err := im.local.add(filtered, parse.MaxExport)
	_, isWorded := errors.AsType[*demes.Error](err)
	switch {
	case errors.Is(err, blob.ErrTooLarge):
		return received{}, parse.ErrTooLarge
	case isWorded:
		return received{}, err
	case err != nil:
		return received{}, cutOff(err)
	}
	content, err := im.local.open(ctx, upload)
	if err != nil {
		im.local.removeUnregistered(upload)
		return received{}, err
	}
	whole, size := filtered.Restore(content, upload.Size)
	return received{whole, size, func() {
		_ = content.Close() // it was only read
		im.local.removeUnregistered(upload)
	}}, nil
}

// inPlace is the user's own file. Reads fail once ctx is done.
type inPlace struct {
	ctx  context.Context
	file io.ReaderAt
}

// ReadAt implements io.ReaderAt.
func (f inPlace) ReadAt(p []byte, at int64) (int, error) {
	if err := f.ctx.Err(); err != nil {
		return 0, err
	}
	n, err := f.file.ReadAt(p, at)
	if err != nil && err != io.EOF {
		return n, cutOff(err)
	}
	return n, err
}
