package ops

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/files/geotag"
	"github.com/demes-chat/demes/internal/node/outgoing"
	"github.com/demes-chat/demes/internal/wire"
)

var errPlaceUnsure = demes.Problem(demes.CodePlaceUnsure, "The place where this was taken cannot be removed",
	"Nothing was sent. The file is damaged, or its format is unknown. To send it as it is, choose the original.")

// withoutPlace replaces a stored file by a copy without location ("place") metadata, such as GPS tags. It refuses a
// file that it cannot clean. On error, it deletes the original and keeps no copy.
func (o *FileOps) withoutPlace(original storedFile, file demes.NewFile) (out storedFile, err error) {
	// The original is stored before it is cleaned, because a video's layout may be described only in its last bytes,
	// and the file should not be held in memory. The stored original leaks no location: it is encrypted on disk, and
	// members can fetch only files that a message references.
	id := wire.HashOf(original.GetId())
	defer func() {
		if out.File != original.File {
			o.cfg.Drive.RemoveIfUnused(id)
		}
	}()
	disk, err := o.cfg.Drive.Blobs.Open(id)
	if err != nil {
		return out, err
	}
	defer func() { _ = disk.Close() }()
	plan, err := outgoing.Examine(disk.Plain(chunks.Key(original.GetKey())), disk.Size, file)
	if err != nil {
		return out, err
	}
	if !plan.IsSafe() {
		return out, errPlaceUnsure
	}
	out = original
	if plan.Rewrite != nil {
		clean := plan.Rewrite()
		defer func() { _ = clean.Close() }()
		out, err = o.storeBytes(file, disk.Size, clean)
	}
	if err == nil {
		out.place, out.Preview = plan.Place, geotag.CleanPicture(out.Preview) // a program may have copied the photo's metadata to it
	}
	return out, err
}
