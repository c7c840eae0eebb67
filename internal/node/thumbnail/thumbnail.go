// Package thumbnail generates previews for photos that the user sends without one, as from the command line,
// and the reduced copies that travel through a mailbox.
//
// Previews are generated during the upload. Sending the message only selects among them, so no chat blocks on
// decoding.
package thumbnail

import (
	"cmp"
	"io"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/picture"
	"github.com/demes-chat/demes/internal/wire"
)

// photoTypes are the formats that are decoded.
var photoTypes = []string{"image/jpeg", "image/png", "image/apng", "image/vnd.mozilla.apng", "image/gif", "image/webp"}

// decoding ensures that only one photo is in memory at a time.
var decoding sync.Mutex

// maxReduced is the size of a reduced copy at most, in bytes. Ten of them fit into a day's budget for mailed files.
const maxReduced = 200 << 10

// Make decodes the photo in content at most once. It returns candidate thumbnails unless file has one, and then fills
// in file's width and height if they are missing. With mayMail, it also returns a JPEG that fits into a letter, unless
// file itself fits. It returns neither if file is not a photo, or is damaged or too large to decode.
func Make(file *wire.File, content io.ReaderAt, mayMail bool) (previews picture.Previews, reduced []byte) {
	isPhoto := slices.Contains(photoTypes, file.GetType()) && file.GetSize() <= demes.MaxPhoto
	needsPreviews := len(file.GetPreview()) == 0
	needsReduced := mayMail && file.GetSize() > demes.MaxMailedFile
	if !isPhoto || !needsPreviews && !needsReduced {
		return nil, nil
	}
	decoding.Lock()
	defer decoding.Unlock()
	photo := make([]byte, file.GetSize())
	if n, _ := content.ReadAt(photo, 0); n < len(photo) {
		return nil, nil
	}
	var made picture.Copies // stays empty after an error: the file is sent all the same
	switch {
	case !needsPreviews:
		made.Reduced, _ = picture.Reduce(photo, maxReduced)
	case !needsReduced:
		made.Previews, made.Size, _ = picture.MakePreviews(photo, demes.MaxText)
	default:
		made, _ = picture.MakeCopies(photo, maxReduced, demes.MaxText)
	}
	file.Width, file.Height = cmp.Or(file.GetWidth(), uint32(made.Size.X)), cmp.Or(file.GetHeight(), uint32(made.Size.Y))
	return made.Previews, made.Reduced
}

// Fill returns a copy of a message's attachments with thumbnails added. made[i] holds the candidate thumbnails for
// files[i]. Fill picks the highest-quality candidates that keep the message and its caption within the size limit.
func Fill(caption string, files []*wire.File, made []picture.Previews) []*wire.File {
	filled := slices.Clone(files)
	for i, preview := range picture.Share(made, demes.MaxText-wire.SizeWithFiles(caption, files)) {
		if preview != nil {
			filled[i] = proto.CloneOf(files[i]) // a rejected message may be resent with another caption
			filled[i].Preview = preview
		}
	}
	return filled
}
