package identity

import (
	"bytes"
	"encoding/base64"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"github.com/demes-chat/demes"
)

func inUTF16(text string) string {
	wide, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
	return wide
}

func inBase64(file, lineEnd string) (text string) {
	for line := range slices.Chunk([]byte(base64.StdEncoding.EncodeToString([]byte(file))), 76) {
		text += string(line) + lineEnd
	}
	return text
}

func fromLatin1(file string) string {
	text, _ := charmap.ISO8859_1.NewDecoder().String(file)
	return text
}

func TestAFileThatWasTreatedAsTextIsCalledDamaged(t *testing.T) {
	sealed, err := seal(PurposeAccount, "correct horse", bytes.Repeat([]byte{'x'}, 1000), rand.NewChaCha8([32]byte{7}), cheap)
	if err != nil {
		t.Fatal(err)
	}
	file := string(sealed)
	crlf := strings.ReplaceAll(file, "\n", "\r\n")
	for name, saved := range map[string]string{
		"with a BOM": "\ufeff" + file, "with CRLF": crlf, "with CR": strings.ReplaceAll(file, "\n", "\r"),
		"from Latin-1 to UTF-8": fromLatin1(file), "read as UTF-8": strings.ToValidUTF8(file, "\ufffd"),
		"redirected by PowerShell": inUTF16(fromLatin1(crlf)), "saved by Notepad": strings.ReplaceAll(file, "\x00", " "),
		"in base64, as UTF-16": inUTF16(inBase64(file, "\r\n")), "in a mail": "Content-Transfer-Encoding: base64\r\n\r\n" + inBase64(file, "\r\n"),
	} {
		if _, err := Open(PurposeAccount, "correct horse", []byte(saved)); err == nil || !strings.Contains(err.Error(), "saved as text") {
			t.Errorf("%s: %v, want the cause", name, err)
		}
	}
	for _, added := range []string{"", "\n", "\r\n"} {
		if _, err := Open(PurposeAccount, "correct horse", []byte(file+added)); err != nil {
			t.Errorf("with %q at its end: %v", added, err)
		}
	}
}

func TestAPassphraseIsTheSameWithWhatAFileAdds(t *testing.T) {
	forms := []string{"Grüße am See", "Gru\u0308ße am See", "\ufeffGrüße am See", "Grüße am See\r", "\ufeffGru\u0308ße am See\r\n"}
	for _, set := range forms {
		sealed, _ := seal(PurposeLock, set, []byte("key"), rand.NewChaCha8([32]byte{}), cheap)
		for _, entered := range forms {
			if _, err := Open(PurposeLock, entered, sealed); err != nil || !SamePassphrase(set, entered) {
				t.Errorf("set as %q, entered as %q: %v", set, entered, err)
			}
		}
		if _, err := Open(PurposeLock, "Größe am See", sealed); !errors.Is(err, &demes.Error{Code: demes.CodeWrongPassphrase}) {
			t.Errorf("set as %q, another one gives %v", set, err)
		}
	}
}

// TestEarlierPassphrasesStillOpen seals as the first two releases did: under the bytes of a line.
func TestEarlierPassphrasesStillOpen(t *testing.T) {
	const typed = "Grüße am See"
	template := sealCheaply(t, "")[:headerSize:headerSize]
	fresh := template[headerSize-saltSize-nonceSize:]
	for line, entered := range map[string][]string{
		"\ufeff" + typed: {typed}, "Gr\xfc\xdfe am See": {typed}, inUTF16(typed + "\r"): {typed}, inUTF16(typed): {typed}, typed + "\r": nil, typed + "\n": nil,
	} {
		sent := string([]rune(line))
		box, _ := derive(sent, fresh[:saltSize], cheap)
		sealed := box.Seal(template, fresh[saltSize:], []byte("key"), template)
		for _, passphrase := range append(entered, sent) {
			if got, err := Open(PurposeAccount, passphrase, sealed); string(got) != "key" {
				t.Errorf("set as %q, entered as %q: %v", line, passphrase, err)
			}
		}
	}
}
