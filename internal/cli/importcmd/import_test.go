package importcmd

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes"
)

func TestOnlyFilesThatCanFitAreAdvisedToBeAddedLater(t *testing.T) {
	huge, large := demes.ImportedFile{Name: "a.mp4", Size: 2_300_000_000}, demes.ImportedFile{Name: "b.mp4", Size: 900_000_000}
	for _, c := range []struct {
		files        []demes.ImportedFile
		later, never bool
	}{
		{[]demes.ImportedFile{large}, true, false},
		{[]demes.ImportedFile{huge}, false, true},
		{[]demes.ImportedFile{huge, large}, true, true},
	} {
		text := summary(demes.ImportView{OverLimit: &demes.OverLimit{Count: len(c.files), Files: c.files}}, false)
		hasLabel := strings.Contains(text, "Too big   files that stay out")
		if !hasLabel || strings.Contains(text, "later") != c.later || strings.Contains(text, "cannot be imported") != c.never {
			t.Errorf("for %v, it says:\n%s", c.files, text)
		}
	}
}

func TestFilesThatNoMessageNamesAreListed(t *testing.T) {
	text := summary(demes.ImportView{Unused: &demes.UnusedFiles{Count: 1, Size: 2000, Files: []demes.ImportedFile{{Name: "b.jpg", Size: 2000}}}}, false)
	if !strings.Contains(text, "files that belong to no message: 1") || !strings.Contains(text, "b.jpg") {
		t.Errorf("it says:\n%s", text)
	}
}
