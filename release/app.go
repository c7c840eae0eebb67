package main

import (
	"context"
	"crypto/sha1"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"os"
	"strings"

	"github.com/demes-chat/demes/internal/platform/icon"
)

const bundleID = "io.github.demes-chat.demes"

var appFormat = format{ending: "app.zip", systems: []string{"darwin"}, write: writeApp}

var (
	//go:embed macos/Info.plist
	infoPlist string
	// codeResources has the rules that Apple's codesign gives every bundle: macOS refuses weaker ones.
	//go:embed macos/CodeResources
	codeResources string
)

// writeApp makes DeMes.app and signs it ad hoc. macOS calls a bundle "damaged" whose program has only
// the linker's signature. With this one it is from an unknown developer, which the user can allow.
func writeApp(_ context.Context, p *program, path string) error {
	binary, err := os.ReadFile(p.binary)
	if err != nil {
		return err
	}
	info := p.fill(infoPlist)
	files := []file{{"Resources/LICENSES.txt", 0o644, p.licences}, {"Resources/demes.icns", 0o644, icon.ICNS()}}
	seal := sealResources(files)
	if binary, err = signAdHoc(binary, bundleID, info, seal); err != nil {
		return err
	}
	files = append(files, file{"Info.plist", 0o644, info}, file{"MacOS/demes", 0o755, binary}, file{"_CodeSignature/CodeResources", 0o644, seal})
	return writeArchive(path, writeZip, below("DeMes.app/Contents/", files), p.time)
}

// sealResources lists the files with their hashes, in the old form and the current one.
func sealResources(files []file) []byte {
	var old, current strings.Builder
	for _, f := range files {
		short, long := sha1.Sum(f.data), sha256.Sum256(f.data)
		fmt.Fprintf(&old, "\t\t<key>%s</key><data>%s</data>\n", f.name, base64.StdEncoding.EncodeToString(short[:]))
		fmt.Fprintf(&current, "\t\t<key>%s</key><dict><key>hash2</key><data>%s</data></dict>\n", f.name, base64.StdEncoding.EncodeToString(long[:]))
	}
	return []byte(strings.NewReplacer("@FILES@", old.String(), "@FILES2@", current.String()).Replace(codeResources))
}
