package main

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"
)

const (
	maintainer = "The DeMes authors <demes-chat@users.noreply.github.com>"
	summary    = "Private group chat that its own members host"
	details    = "There is no server and no sign-up. Messages are end-to-end encrypted.\n" +
		"DeMes runs on a desktop, in the shell, or on an always-on computer that\nkeeps messages for members who are offline."
)

//go:embed linux/scripts.sh
var packageScripts string

// object is a part of nfpm's configuration.
type object = map[string]any

// A packager is a kind of Linux package, which nfpm makes.
type packager struct {
	name     string // nfpm's
	licences string // their path below /usr/share
	zsh      string // the folder for completions, below /usr/share/zsh
	systemd  bool

	// The last lines of the scripts: see linux/scripts.sh. Without afterUpgrade, the others run for an upgrade too.
	afterInstall, afterUpgrade, beforeRemove, afterRemove string

	common object // in place of nfpm's general settings
	own    object // nfpm's section for this packager
	key    string // the variable that may hold its signing key
}

var (
	debFormat = packageFormat("deb", packager{
		name: "deb", licences: "doc/demes/copyright", zsh: "vendor-completions", systemd: true, key: gpgKeyVariable,
		afterInstall: `if [ "$1" = configure ] && [ -n "$2" ]; then upgraded; else installed; fi`,
		beforeRemove: `if [ "$1" = remove ]; then removing; fi`,
		afterRemove:  `case "$1" in remove | purge) removed ;; esac`,
		common:       object{"description": summary + "\n" + details, "release": "", "suggests": []string{"xdg-utils", "chromium | www-browser"}},
		own:          object{"compression": "gzip:6"}, // Debian 11 cannot read zstd
	})
	rpmFormat = packageFormat("rpm", packager{
		name: "rpm", licences: "licenses/demes/LICENSES.txt", zsh: "site-functions", systemd: true, key: gpgKeyVariable,
		afterInstall: `if [ "$1" -gt 1 ]; then upgraded; else installed; fi`, // $1 counts the versions that are installed
		beforeRemove: `if [ "$1" -eq 0 ]; then removing; fi`,
		afterRemove:  `if [ "$1" -eq 0 ]; then removed; fi`,
		common:       object{"description": details},
		own:          object{"compression": "zstd", "summary": summary, "buildhost": "localhost"},
	})
	apkFormat = packageFormat("apk", packager{
		name: "apk", licences: "licenses/demes/LICENSES.txt", zsh: "site-functions", key: apkKeyVariable,
		afterInstall: "installed", afterUpgrade: "upgraded", beforeRemove: "removing", afterRemove: "removed",
	})
	archFormat = packageFormat("pkg.tar.zst", packager{
		name: "archlinux", licences: "licenses/demes/LICENSES.txt", zsh: "site-functions", systemd: true,
		afterInstall: "installed", afterUpgrade: "upgraded", beforeRemove: "removing", afterRemove: "removed",
		own: object{"packager": maintainer},
	})
)

func packageFormat(ending string, k packager) format {
	return format{ending: ending, systems: []string{"linux"}, check: k.check, write: k.write}
}

// check makes an empty package, which shows that nfpm can be had and can sign with the key.
func (k packager) check(ctx context.Context, r *release) error {
	if err := r.nfpm(); err != nil || os.Getenv(k.key) == "" {
		return err
	}
	if err := k.pack(ctx, r, "amd64", nil, filepath.Join(r.work, "empty-"+k.name)); err != nil {
		return fmt.Errorf("sign with the key in %s: %w", k.key, err)
	}
	return nil
}

func (k packager) write(ctx context.Context, p *program, path string) error {
	files, err := k.files(p)
	if err != nil {
		return err
	}
	return k.pack(ctx, p.release, p.arch, files, path)
}

// files are the contents of the package, by their absolute paths.
func (k packager) files(p *program) ([]file, error) {
	binary, err := os.ReadFile(p.binary)
	if err != nil {
		return nil, err
	}
	files := []file{{"/usr/bin/demes", 0o755, binary}, {"/usr/share/" + k.licences, 0o644, p.licences}}
	shared, err := p.shareFiles()
	if err != nil {
		return nil, err
	}
	for _, f := range below("/usr/share/", shared) {
		f.name = strings.Replace(f.name, "/zsh/site-functions/", "/zsh/"+k.zsh+"/", 1)
		files = append(files, f)
	}
	if k.name == "deb" {
		entry := fmt.Sprintf("demes (%s) stable; urgency=medium\n\n  * %s/releases\n\n -- %s  %s\n", p.version, p.homePage(), maintainer, p.time.Format(time.RFC1123Z))
		files = append(files, file{"/usr/share/doc/demes/changelog.gz", 0o644, gzipped([]byte(entry))})
	}
	if !k.systemd {
		return files, nil
	}
	unit, err := p.unit()
	return append(files, file{"/usr/lib/systemd/system/demes.service", 0o644, bytes.ReplaceAll(unit, []byte("/usr/local/bin/"), []byte("/usr/bin/"))}), err
}

// unit is the keeper's service, for a program in /usr/local/bin. The one in deploy makes a member,
// because existing scripts that install it expect that.
func (s source) unit() ([]byte, error) {
	unit, err := os.ReadFile(filepath.Join(s.root, "deploy", "demes.service"))
	return bytes.Replace(unit, []byte(" serve --member "), []byte(" serve "), 1), err
}

// pack has nfpm write the files as a package.
func (k packager) pack(ctx context.Context, r *release, arch string, files []file, path string) error {
	dir, err := os.MkdirTemp(r.work, k.name)
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	inputs := map[string][]byte{}
	config := k.configure(r, arch, files, func(data []byte) string {
		name := filepath.Join(dir, fmt.Sprint(len(inputs)))
		inputs[name] = data
		return name
	})
	configFile := filepath.Join(dir, "nfpm.yaml")
	if inputs[configFile], err = json.Marshal(config); err != nil { // JSON is YAML
		return err
	}
	for name, data := range inputs {
		if err := os.WriteFile(name, data, 0o600); err != nil {
			return err
		}
		if err := os.Chtimes(name, r.time, r.time); err != nil { // an .apk gets the times of its scripts
			return err
		}
	}
	return r.runNFPM(ctx, "package", "--config", configFile, "--packager", k.name, "--target", path)
}

// configure returns nfpm's configuration. stage returns the path at which nfpm will find some data.
func (k packager) configure(r *release, arch string, files []file, stage func([]byte) string) object {
	script := func(last string) string { return stage([]byte(packageScripts + "\n" + last + "\n")) }
	contents := []object{
		{"dst": "/usr/share/demes", "type": "dir"}, // rpm removes only the folders that it is told of
		{"dst": "/usr/share/" + k.licences[:strings.LastIndex(k.licences, "/")], "type": "dir"},
	}
	for _, dir := range foldersOf(files) {
		if strings.HasPrefix(dir+"/", "/usr/share/"+sharedSite) {
			contents = append(contents, object{"dst": dir, "type": "dir"})
		}
	}
	for _, f := range files {
		entry := object{"src": stage(f.data), "dst": f.name, "file_info": object{"mode": f.mode}}
		if k.name == "rpm" && f.name == "/usr/share/"+k.licences {
			entry["type"] = "license"
		}
		contents = append(contents, entry)
	}
	own := object{}
	maps.Copy(own, k.own)
	if k.afterUpgrade != "" {
		own["scripts"] = object{"postupgrade": script(k.afterUpgrade)}
	}
	if key := os.Getenv(k.key); key != "" {
		signature := object{"key_file": stage([]byte(key))}
		if k.name == "apk" {
			signature["key_name"] = "demes" // apk looks for /etc/apk/keys/demes.rsa.pub
		}
		own["signature"] = signature
	}
	config := object{
		"name": "demes", "arch": arch, "version": r.version, "release": "1", "mtime": r.time,
		"description": summary, "maintainer": maintainer, "homepage": r.homePage(), "license": "Apache-2.0", "section": "net",
		"contents": contents, "disable_globbing": true, k.name: own,
		"scripts": object{"postinstall": script(k.afterInstall), "preremove": script(k.beforeRemove), "postremove": script(k.afterRemove)},
	}
	maps.Copy(config, k.common)
	return config
}

// fetchNFPM downloads and compiles nfpm, unless Go has it in its caches.
func (r *release) fetchNFPM(ctx context.Context) error {
	logf("preparing nfpm, which makes the Linux packages")
	if err := r.runNFPM(ctx, "--version"); err != nil {
		return fmt.Errorf("nfpm is missing (with a network, run: go tool -modfile=release/nfpm.mod nfpm --version): %w", err)
	}
	return nil
}

// runNFPM runs the nfpm that nfpm.mod pins. That file keeps its dependencies out of go.mod.
func (r *release) runNFPM(ctx context.Context, args ...string) error {
	passphrase := os.Getenv(passphraseVariable)
	env := append(target{runtime.GOOS, runtime.GOARCH}.env(),
		"NFPM_PASSPHRASE="+passphrase, "NFPM_DEB_PASSPHRASE=", "NFPM_RPM_PASSPHRASE=", "NFPM_APK_PASSPHRASE=",
		fmt.Sprint("SOURCE_DATE_EPOCH=", r.time.Unix()), "TZ=UTC")
	// Not "go tool", which ignores goFlags and would compile the standard library once more.
	_, err := run(ctx, r.root, env, "go", append([]string{"run", "-modfile=release/nfpm.mod", "github.com/goreleaser/nfpm/v2/cmd/nfpm"}, args...)...)
	return err
}
