package archive

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
)

//go:embed own
var own embed.FS

// OwnNames are the apps that come with DeMes.
var OwnNames = []string{"checklist", "four"}

// ownSums has a line with the sum of every version of those apps, so one that was sent earlier stays known. The page's
// build adds the lines.
//
//go:embed own.sums
var ownSums string

// maxOwn bounds the bytes of an app that comes with DeMes. Larger apps are not hashed.
const maxOwn = 1 << 20

// isOwn reports whether the app has the files of one that comes with DeMes, or came with an earlier release. Its sum is
// the SHA-256 of each file's name, length and content, in the order of their names.
func (a *App) isOwn() bool {
	sum, size := sha256.New(), uint64(0)
	for _, name := range slices.Sorted(maps.Keys(a.files)) {
		f := a.files[name]
		size += f.UncompressedSize64
		_, _ = fmt.Fprintf(sum, "%s\x00%d\x00", name, f.UncompressedSize64)
		if size > maxOwn || unpack(f, sum) != nil {
			return false
		}
	}
	return slices.Contains(strings.Fields(ownSums), hex.EncodeToString(sum.Sum(nil)))
}

// Own returns the archive of an app that comes with DeMes; nil if there is none of that name.
// The name of the file in which it is sent is the app's name.
func Own(name string) []byte {
	if !slices.Contains(OwnNames, name) {
		return nil
	}
	out := bytes.Buffer{}
	archive := zip.NewWriter(&out)
	for _, folder := range []string{name, "common"} {
		files, _ := own.ReadDir("own/" + folder) // nothing fails: all of it is in memory
		for _, file := range files {
			content, _ := own.ReadFile("own/" + folder + "/" + file.Name())
			to, _ := archive.Create(file.Name())
			_, _ = to.Write(content)
		}
	}
	_ = archive.Close()
	return out.Bytes()
}
