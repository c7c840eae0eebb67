//go:build linux

package linux

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"debug/buildinfo"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// unpacked returns a folder with the contents of a release's file.
func unpacked(t *testing.T, file string) string {
	t.Helper()
	need(t, "bsdtar")
	dir := filepath.Join(scratch, filepath.Base(file))
	if !exists(dir) {
		sh(t, `mkdir "$2"; cd "$2"; bsdtar -xpf "$1"; [ ! -f data.tar.gz ] || bsdtar -xpf data.tar.gz`, file, dir)
	}
	return dir
}

func TestEveryPackageHasTheProgramAndItsFiles(t *testing.T) {
	archive := unpacked(t, native(t, dist(t), "tar.gz"))
	for ending, licences := range map[string]string{
		"deb": "doc/demes/copyright", "rpm": "licenses/demes/LICENSES.txt", "apk": "licenses/demes/LICENSES.txt", "pkg.tar.zst": "licenses/demes/LICENSES.txt",
	} {
		dir := unpacked(t, native(t, dist(t), ending))
		sh(t, `cmp "$1/demes" "$2/usr/bin/demes"; cmp "$1/LICENSES.txt" "$2/usr/share/$3"; cmp "$1"/share/zsh/*/_demes "$2"/usr/share/zsh/*/_demes
			for dir in man applications metainfo icons bash-completion fish demes; do diff -r "$1/share/$dir" "$2/usr/share/$dir"; done`, archive, dir, licences)
		if odd := sh(t, `cd "$1"; find usr \( -type d -o -path usr/bin/demes \) ! -perm 755 -o -type f ! -path usr/bin/demes ! -perm 644`, dir); odd != "" && ending != "rpm" {
			t.Errorf("the .%s has wrong permissions for %s", ending, odd)
		}
	}
}

func TestThePackagesHaveTheBrowserApp(t *testing.T) {
	sh(t, `cd "$1/usr/share/demes/site"; sha256sum --check --strict --quiet SHA256SUMS; gzip --test node-*.wasm.gz
		test -s node-*.wasm.br; test -s memory-*.bin.br`, unpacked(t, native(t, dist(t), "deb")))
}

func TestDebNeedsNoDesktop(t *testing.T) {
	need(t, "dpkg-deb")
	if needs := sh(t, `dpkg-deb --field "$1" Pre-Depends Depends Recommends`, native(t, dist(t), "deb")); needs != "" {
		t.Errorf("the package brings others with it: %s", needs)
	}
}

// TestAPKHoldsTogether checks what apk does first, which Debian 12 does not have.
func TestAPKHoldsTogether(t *testing.T) {
	file := native(t, dist(t), "apk")
	parts, dir := gzipMembers(t, file), unpacked(t, file)
	wantIn(t, ".PKGINFO", read(t, dir, ".PKGINFO"), "pkgver = "+version(t, dist(t))+"-r1\n", fmt.Sprintf("datahash = %x\n", sha256.Sum256(parts[len(parts)-1])))
	sh(t, `for script in post-install post-upgrade pre-deinstall post-deinstall; do sh -n "$1/.$script"; done`, dir)
}

// gzipMembers splits a file into its gzip streams, still compressed.
func gzipMembers(t *testing.T, file string) (members [][]byte) {
	t.Helper()
	data := []byte(read(t, file))
	for len(data) > 0 {
		rest := bytes.NewReader(data)
		member, err := gzip.NewReader(rest)
		must(t, err)
		member.Multistream(false)
		_, err = io.Copy(io.Discard, member)
		must(t, err)
		end := len(data) - rest.Len()
		members, data = append(members, data[:end]), data[end:]
	}
	return members
}

func TestLicencesNameAllThatIsInTheProgram(t *testing.T) {
	for end, program := range map[string]string{"linux_amd64.tar.gz": "demes", "darwin_arm64.tar.gz": "demes", "windows_amd64.zip": "demes.exe"} {
		t.Run(end, func(t *testing.T) {
			dir := unpacked(t, released(t, dist(t), end))
			info, err := buildinfo.ReadFile(filepath.Join(dir, program))
			must(t, err)
			names := []string{"Go " + strings.TrimPrefix(info.GoVersion, "go") + ": LICENSE", "npm: react-dom ", "SIL OPEN FONT LICENSE", "BIP 39", "Apache License"}
			for _, dependency := range info.Deps {
				names = append(names, "\n"+dependency.Path+" "+dependency.Version+": ")
			}
			wantIn(t, "LICENSES.txt", read(t, dir, "LICENSES.txt"), names...)
		})
	}
}

func TestMenuEntryAndAppStreamDataAreValid(t *testing.T) {
	need(t, "desktop-file-validate", "appstreamcli")
	share := unpacked(t, native(t, dist(t), "deb")) + "/usr/share"
	if out := sh(t, `desktop-file-validate "$1/applications/demes.desktop"`, share); out != "" {
		t.Error(out)
	}
	sh(t, `appstreamcli validate --no-net "$1"/metainfo/*.xml`, share)
}

func TestEveryCommandHasAManualPage(t *testing.T) {
	need(t, "man", "groff")
	usr := unpacked(t, native(t, dist(t), "deb")) + "/usr"
	commands := regexp.MustCompile(`(?m)^([a-z-]+)\t`).FindAllStringSubmatch(sh(t, `"$1/bin/demes" __complete ""`, usr), -1)
	if len(commands) < 10 {
		t.Fatalf("the program has the commands %q", commands)
	}
	for _, command := range commands {
		if name := command[1]; name != "help" && !exists(usr+"/share/man/man1/demes-"+name+".1.gz") {
			t.Errorf("demes %s has no manual page", name)
		}
	}
	if warnings := sh(t, `zcat "$1"/share/man/man1/* | groff -man -Tutf8 -ww -z`, usr); warnings != "" {
		t.Error(warnings)
	}
	wantIn(t, "man demes", sh(t, `man -M "$1/share/man" demes`, usr), "demes run --profile bob   --port 3001 --join localhost:3000", "demes-send(1)")
	wantIn(t, "man demes send", sh(t, `man -M "$1/share/man" demes send`, usr), "--file PATH", `"-"`)
}

func TestShellsCompleteCommands(t *testing.T) {
	usr := unpacked(t, native(t, dist(t), "deb")) + "/usr"
	for shell, script := range map[string]string{
		"bash": `. /usr/share/bash-completion/bash_completion; . "$USR/share/bash-completion/completions/demes"
			COMP_LINE="demes vers" COMP_POINT=10 COMP_WORDS=(demes vers) COMP_CWORD=1; __start_demes 2>/dev/null; echo "${COMPREPLY[@]}"`,
		"fish": `source $USR/share/fish/vendor_completions.d/demes.fish; complete --do-complete "demes vers"`,
		// Outside its line editor, zsh cannot show the matches, so _describe prints them.
		"zsh": `fpath=($USR/share/zsh/vendor-completions); autoload _demes; compdef() { :; }; _describe() { print -l $completions; }
			words=(demes vers) CURRENT=2; _demes`,
	} {
		t.Run(shell, func(t *testing.T) {
			need(t, shell)
			if shell == "bash" && !exists("/usr/share/bash-completion/bash_completion") {
				t.Skip("bash-completion is not installed")
			}
			wantIn(t, "the matches", sh(t, `USR=$1 PATH=$1/bin:$PATH HOME=$2 "$3" -c "$4"`, usr, t.TempDir(), shell, script), "version")
		})
	}
}
