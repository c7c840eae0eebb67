//go:build linux

package linux

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
)

const (
	newerVersion = "200.0.0"
	passphrase   = "two wörds"
)

// copyOfTree returns another clone of the checkout, with its changes, made with another umask.
func copyOfTree(t *testing.T) string {
	t.Helper()
	need(t, "git")
	dir := filepath.Join(scratch, "another földer")
	if !exists(dir) {
		sh(t, `umask 077; cd "$1"
			git clone --quiet --shared . "$2"
			git diff --binary HEAD | git -C "$2" apply --allow-empty
			git ls-files -z --others --exclude-standard | xargs -0r cp --parents --no-dereference -t "$2"`, checkout(t), dir)
	}
	return dir
}

// newerRelease builds Linux packages of a later version, signed with keys that it leaves in scratch.
func newerRelease(t *testing.T) string {
	t.Helper()
	dist(t)
	need(t, "gpg", "openssl")
	dir := filepath.Join(scratch, "newer")
	if !exists(dir) {
		sh(t, `export GNUPGHOME=$(mktemp -d) DEMES_KEY_PASSPHRASE=$4
			trap 'gpgconf --kill gpg-agent; rm -r "$GNUPGHOME"' EXIT
			echo s2k-count 65536 >"$GNUPGHOME/gpg-agent.conf"
			gpg=(gpg --quiet --batch --pinentry-mode loopback --passphrase "$4")
			"${gpg[@]}" --quick-generate-key test@example.com rsa2048 sign
			gpg --export >"$2.gpg"
			gpg --export --armor >"$2.asc"
			export DEMES_GPG_KEY=$("${gpg[@]}" --armor --export-secret-keys) DEMES_APK_KEY=$(openssl genrsa 2048)
			openssl rsa -pubout -out "$2.rsa.pub" <<<"$DEMES_APK_KEY"
			cd "$1"
			go run ./release -out "$2" -version "$3" -only "$5" -formats deb,rpm,apk,pkg.tar.zst`,
			checkout(t), dir, newerVersion, passphrase, "linux/"+runtime.GOARCH)
	}
	return dir
}

func TestSecondRunGivesTheSameBytes(t *testing.T) {
	first := dist(t)
	if exists(filepath.Join(first, "SHA256SUMS.asc")) {
		t.Skip("the release is signed, and signatures hold the time")
	}
	sh(t, `cd "$1"; sha256sum --check --strict SHA256SUMS`, first)
	// These two targets have no format of their own, and are left out to save time.
	names := slices.DeleteFunc(listed(t, first), func(name string) bool {
		return strings.Contains(name, "_darwin_amd64.") || strings.Contains(name, "_windows_arm64.")
	})
	if len(names) == 0 {
		names = listed(t, first)
	}
	var targets, formats []string
	for _, name := range names {
		ending := strings.SplitN(name, "_", 3)[2]
		if target, rest, _ := strings.Cut(ending, "."); strings.Contains(target, "_") {
			targets, ending = append(targets, strings.Replace(target, "_", "/", 1)), rest
		}
		if ending == "web.tar.gz" { // the name of the browser app lacks its target
			targets = append(targets, "js/wasm")
		}
		formats = append(formats, ending)
	}
	tree := copyOfTree(t)
	sh(t, `cd "$1/docs"; umask 077
		TZ=Pacific/Kiritimati LC_ALL=C GOMAXPROCS=3 go run ../release -out "second run" -version "$2" -only "$3" -formats "$4"`,
		tree, version(t, first), strings.Join(targets, ","), strings.Join(formats, ","))
	second := filepath.Join(tree, "docs", "second run")
	defer os.RemoveAll(second)
	for _, name := range names {
		if out, err := try(`cmp "$1/$3" "$2/$3"`, first, second, name); err != nil {
			t.Errorf("%s differs in a second run (was DEMES_DIST built from this tree?): %s", name, out)
		}
	}
}

func TestSignaturesAreAcceptedByTheirTools(t *testing.T) {
	need(t, "gpgv", "rpmkeys", "bsdtar")
	dir := newerRelease(t)
	t.Chdir(t.TempDir())
	sh(t, `gpgv --keyring "$1.gpg" "$1/SHA256SUMS.asc" "$1/SHA256SUMS"; cd "$1"; sha256sum --check --strict SHA256SUMS`, dir)
	sh(t, `bsdtar -xf "$2"; cat debian-binary control.tar.gz data.tar.gz | gpgv --keyring "$1.gpg" _gpgorigin -`, dir, native(t, dir, "deb"))

	check := `rpmkeys --dbpath "$PWD/rpm" --checksig "$1"`
	if out, err := try(check, native(t, dir, "rpm")); err == nil {
		t.Errorf("rpm accepts the package without the key: %s", out)
	}
	sh(t, `rpmkeys --dbpath "$PWD/rpm" --import "$1.asc"`, dir)
	wantIn(t, "rpm's verdict", sh(t, check, native(t, dir, "rpm")), "digests signatures OK")

	parts := gzipMembers(t, native(t, dir, "apk"))
	if len(parts) != 3 {
		t.Fatalf("the .apk has %d parts, want signature, control and data", len(parts))
	}
	must(t, os.WriteFile("control", parts[1], 0o600))
	sh(t, `bsdtar -xqf "$2" .SIGN.RSA.demes.rsa.pub; openssl dgst -sha1 -verify "$1.rsa.pub" -signature .SIGN.RSA.demes.rsa.pub control`, dir, native(t, dir, "apk"))
}

func TestBadKeyIsNamedBeforeAnythingIsBuilt(t *testing.T) {
	dist(t)
	need(t, "gpg")
	out, err := try(`cd "$1"; DEMES_GPG_KEY=nonsense DEMES_APK_KEY=nonsense go run ./release -out "$2" -formats apk`, checkout(t), t.TempDir())
	if err == nil || strings.Contains(out, "compiling") || strings.Contains(out, "nonsense") {
		t.Errorf("the run went on, or printed the key (%v):\n%s", err, out)
	}
	wantIn(t, "the error", out, "DEMES_GPG_KEY", "DEMES_APK_KEY")
}

// TestGoInstallTakesTheTag serves the tree as a module. Go checks its zip file and go.mod, finds all
// packages and embedded files, and plans the build; compiling would add minutes and no knowledge.
func TestGoInstallTakesTheTag(t *testing.T) {
	dist(t)
	plan := sh(t, `versions=$2/proxy/$3/@v
		mkdir -p "$versions"; cd "$1"
		others=$(git ls-files '*/go.mod' | sed 's|/go.mod$||; s|^|:!|') # a proxy leaves out folders that are modules of their own
		git archive --format=zip -0 --prefix="$3@v0.1.0/" -o "$versions/v0.1.0.zip" HEAD -- . $others
		git show HEAD:go.mod >"$versions/v0.1.0.mod"
		echo '{"Version": "v0.1.0"}' >"$versions/v0.1.0.info"
		echo v0.1.0 >"$versions/list"
		cache=$(go env GOMODCACHE)
		export GOPROXY="file://$2/proxy,file://$cache/cache/download"
		shopt -s extglob
		for dir in . cache/download; do # a module cache that shares the dependencies, and keeps this tag to itself
			mkdir -p "$2/modules/$dir/github.com"
			ln -s "$cache/$dir"/!(cache|github.com) "$2/modules/$dir"
			ln -s "$cache/$dir"/github.com/!(demes-chat) "$2/modules/$dir/github.com"
		done
		cd "$2"
		GOMODCACHE=$2/modules GOBIN=$2/bin GOFLAGS=-modcacherw GOSUMDB=off GONOPROXY=none CGO_ENABLED=0 go install -n -trimpath "$3/cmd/demes@latest"`,
		checkout(t), t.TempDir(), module)
	wantIn(t, "the plan", plan, `\nmod\t`+module+`\tv0.1.0\t`, "bin/demes")
}
