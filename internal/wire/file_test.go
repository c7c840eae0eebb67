package wire

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/chunks"
)

func TestFilesThatAreRefused(t *testing.T) {
	long := strings.Repeat("x", demes.MaxText)
	for _, c := range []struct {
		name   string
		change func(*File)
		text   string
		good   bool
	}{
		{"a good one", func(*File) {}, "", true},
		{"a caption and a preview that fill the message", func(f *File) { f.Preview = []byte(long[1:]) }, "x", true},
		{"one byte more", func(f *File) { f.Preview = []byte(long) }, "x", false},
		{"the largest file", func(f *File) { f.Size = chunks.MaxFile }, "", true},
		{"a larger one", func(f *File) { f.Size = chunks.MaxFile + 1 }, "", false},
		{"no key", func(f *File) { f.Key = nil }, "", false},
		{"a short id", func(f *File) { f.Id = f.Id[1:] }, "", false},
		{"the longest name", func(f *File) { f.Name = strings.Repeat("é", demes.MaxFileName) }, "", true},
		{"a longer name", func(f *File) { f.Name = strings.Repeat("é", demes.MaxFileName+1) }, "", false},
		{"a path", func(f *File) { f.Name = "../.bashrc" }, "", false},
		{"a Windows path", func(f *File) { f.Name = `C:\a` }, "", false},
		{"only dots", func(f *File) { f.Name = ".." }, "", false},
		{"a hidden end", func(f *File) { f.Name = "photo\u202egnp.exe" }, "", false},
		{"the longest type", func(f *File) { f.Type = "a/" + long[:demes.MaxFileType-2] }, "", true},
		{"a longer type", func(f *File) { f.Type = "a/" + long[:demes.MaxFileType-1] }, "", false},
		{"a type with a line break", func(f *File) { f.Type = "text/html\r\nx" }, "", false},
		{"a caption that is not UTF-8", func(*File) {}, "\xff", false},
	} {
		f := &File{Id: make([]byte, 32), Key: make([]byte, 32), Size: 1, Name: "duck.png", Type: "image/png"}
		c.change(f)
		if err := CheckFiles(&MessageContent{Text: c.text, File: f}); (err == nil) != c.good {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

func TestAnAlbumFitsIntoAMessage(t *testing.T) {
	album := func(count, preview int) *MessageContent {
		content := &MessageContent{Text: "on the lake"}
		for i := range count {
			f := &File{Id: append(make([]byte, 31), byte(i)), Key: make([]byte, 32), Name: "duck.png", Type: "image/png", Preview: make([]byte, preview)}
			if content.File == nil {
				content.File = f
			} else {
				content.MoreFiles = append(content.MoreFiles, f)
			}
		}
		return content
	}
	twice := album(2, 0)
	twice.MoreFiles[0].Id = twice.GetFile().GetId()
	for name, c := range map[string]struct {
		content *MessageContent
		good    bool
	}{
		"the largest": {album(demes.MaxFiles, 1300), true}, "one more": {album(demes.MaxFiles+1, 0), false},
		"large previews": {album(demes.MaxFiles, 1500), false}, "a file twice": {twice, false},
	} {
		plain, _ := PutContent([16]byte{1}, c.content)
		if err := CheckFiles(c.content); (err == nil) != c.good || len(FilesIn(plain)) > 0 != c.good {
			t.Errorf("%s: %v, and %d files are read", name, err, len(FilesIn(plain)))
		}
		if c.good && len(plain) > demes.MaxMessagePayload-(4<<10-512) {
			t.Errorf("%s: %d bytes do not fit into an event", name, len(plain))
		}
	}
}

// TestATextIsProvenWithoutTheKeysOfItsFiles is what lets people show a chat to others.
func TestATextIsProvenWithoutTheKeysOfItsFiles(t *testing.T) {
	key := []byte(strings.Repeat("k", 32))
	content := &MessageContent{Text: "our duck", File: &File{Id: make([]byte, 32), Key: key, Name: "duck.png", Type: "image/png"}}
	plain, commit := PutContent([16]byte{1}, content)
	if string(content.GetFile().GetKey()) != string(key) || string(FilesIn(plain)[0].GetKey()) != string(key) {
		t.Error("the key is lost")
	}
	shown := WithoutKeys(plain)
	if strings.Contains(string(shown), string(key)) {
		t.Error("the key is still there")
	}
	said, err := OpenContent(&demes.Event{Kind: demes.KindMessage, Content: commit}, shown)
	if err != nil || said.GetText() != "our duck" || said.GetFile().GetName() != "duck.png" || len(said.GetFile().GetKey()) != 0 {
		t.Errorf("without its key, the message says %v: %v", said, err)
	}
	other := &Message{}
	_ = Unmarshal(plain, other)
	other.FileKeys[0] = make([]byte, 32) // as a liar reveals it
	if files := FilesIn(Marshal(other)); len(files[0].GetKey()) != 0 {
		t.Error("another key is taken for the sender's")
	}
}
