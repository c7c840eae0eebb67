package demes

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Limits of what a message says about a sound or film.
const (
	MaxDurationMs = 24 * 60 * 60 * 1000 // a day
	MaxWaveform   = 64                  // levels: as many bars as fit into a message on a phone
)

// CheckSound returns why a file cannot have its length, waveform or mark as a voice message, or nil.
func (f NewFile) CheckSound() error {
	switch {
	case f.DurationMs > MaxDurationMs || len(f.Waveform) > MaxWaveform:
		return Problem(CodeBadInput, "The length or the waveform is too long", "A file can last up to 24 hours, and a waveform has up to 64 levels.")
	case (f.Voice || len(f.Waveform) > 0) && !strings.HasPrefix(f.Type, "audio/"):
		return Problem(CodeBadInput, "This file is not a sound", "Only a sound file can be a voice message or have a waveform.")
	}
	return nil
}

// pictureTypes has some formats under two names: older releases send what their system calls a file.
var pictureTypes = []string{"image/png", "image/apng", "image/vnd.mozilla.apng", "image/jpeg", "image/gif", "image/webp", "image/avif", "image/heic", "image/heif"}

// IsPicture reports whether the page shows the file as a picture. None of these formats can run a script.
func (f FileView) IsPicture() bool {
	return slices.Contains(pictureTypes, f.Type)
}

// Label says in English what a file is: "Photo", "Voice message (0:12)", or else its name.
func (f FileView) Label() string {
	length := ""
	if f.DurationMs > 0 {
		length = " (" + playingTime(f.DurationMs) + ")"
	}
	switch {
	case f.Voice:
		return "Voice message" + length
	case f.Type == "image/gif":
		return "GIF"
	case f.IsPicture():
		return "Photo"
	case strings.HasPrefix(f.Type, "video/"):
		return "Video" + length
	}
	return f.Name
}

// playingTime writes a length as players do: 0:12 or 1:02:03. The shortest is 0:01.
func playingTime(ms uint32) string {
	s := max(1, (int64(ms)+500)/1000)
	if s >= 3600 {
		return fmt.Sprintf("%d:%02d:%02d", s/3600, s/60%60, s%60)
	}
	return fmt.Sprintf("%d:%02d", s/60, s%60)
}

// GalleryKind names a part of a chat's gallery.
type GalleryKind string

// The parts of a gallery. Every file is in exactly one.
const (
	GalleryMedia GalleryKind = "media" // pictures and videos
	GalleryVoice GalleryKind = "voice" // voice messages
	GalleryFiles GalleryKind = "files" // all other files
	GalleryLinks GalleryKind = "links"
)

// Gallery returns the part of the gallery that has the file.
func (f FileView) Gallery() GalleryKind {
	switch {
	case f.Voice:
		return GalleryVoice
	case f.IsPicture() || strings.HasPrefix(f.Type, "video/"):
		return GalleryMedia
	}
	return GalleryFiles
}

// GalleryItem is a file or a link, with the message that has it.
type GalleryItem struct {
	File      *FileView  `json:"file,omitempty"`
	Link      string     `json:"link,omitempty"`
	Message   string     `json:"message"` // its id
	Position  *uint64    `json:"position"`
	Author    Peer       `json:"author"`
	SentAt    time.Time  `json:"sent_at"`
	ExpiresAt *time.Time `json:"expires_at,omitempty"` // when the message disappears
}

// GalleryPage is a page of a chat's gallery, the newest message first.
type GalleryPage struct {
	Items []GalleryItem `json:"items"`
	// Next is the position before which the next page begins; absent on the last. A page that has it may be empty.
	Next uint64 `json:"next,omitempty"`
}
