package filecmd

import (
	"testing"

	"github.com/demes-chat/demes"
)

func TestAFileNameThatIsAnotherFilesIDIsRefused(t *testing.T) {
	if got, err := chooseFile([]demes.SentFile{{FileView: demes.FileView{ID: "zzzz", Name: "abcd"}}, {FileView: demes.FileView{ID: "abcdef", Name: "plan"}}}, "abcd"); err == nil {
		t.Errorf("a name that is another file's id chose %q", got.ID)
	}
}
