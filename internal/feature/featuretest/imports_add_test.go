package featuretest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/text/richtext"
)

// texts returns the messages of each import that somebody has, after checking how many there are.
func (w *importWorld) texts(p *nodetest.Person, imports, files int) string {
	w.t.Helper()
	var all [][]string
	for _, one := range w.has(p, imports, files) {
		page, err := p.ImportedMessages(ctx, w.chat, one.ID, 0, 100)
		w.must(err)
		var texts []string
		for _, m := range page.Messages {
			texts = append(texts, m.Text)
		}
		all = append(all, texts)
	}
	return fmt.Sprint(all)
}

const (
	january  = "13/01/2024, 09:00 - Mum: hi\n13/01/2024, 09:01 - Dad: ok\n13/01/2024, 09:01 - Dad: ok\n"
	february = "13/01/2024, 09:01 - Dad: ok\n13/02/2024, 09:00 - Mum: later\n"
)

func TestALaterExportAddsOnlyWhatIsNew(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		w.imports(w.ann, january, demes.NewImport{Members: map[string]demes.AccountID{"Mum": w.bo.AccountID}})
		later := strings.ReplaceAll(january+february, "Dad", "Papa")
		if v := w.imports(w.ann, later, demes.NewImport{DryRun: true}); v.Messages != 2 || v.Known != 3 || v.Overlaps || v.Existing {
			t.Errorf("the dry run says %+v", v)
		}
		if v := w.imports(w.ann, later, demes.NewImport{Share: true}); v.Known != 3 || v.Authors[0].Account != w.bo.AccountID.String() {
			t.Errorf("the later import is %+v", v)
		}
		if v := w.imports(w.ann, later, demes.NewImport{}); !v.Existing {
			t.Errorf("the same again: %+v", v)
		}
		w.imports(w.ann, later+"13/03/2024, 09:00 - Mum: last", demes.NewImport{Share: true})
		if got := w.texts(w.bo, 3, 0); got != "[[hi ok ok] [ok later] [last]]" {
			t.Errorf("Bo has %s", got)
		}
	})
}

func TestAnotherMembersLaterExportAddsOnlyWhatIsNew(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		w.imports(w.ann, january, demes.NewImport{Share: true})
		w.has(w.bo, 1, 0)
		w.imports(w.bo, january+february, demes.NewImport{Share: true})
		if got := w.texts(w.ann, 2, 1); got != "[[hi ok ok] [ok later]]" {
			t.Errorf("Ann has %s", got)
		}
	})
}

func TestSharingALaterExportSharesNothingThatItLacks(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		w.imports(w.ann, "13/01/2024, 08:00 - Mum: private\n"+january, demes.NewImport{})
		if v := w.imports(w.ann, january+february, demes.NewImport{Share: true}); v.Overlaps {
			t.Errorf("Ann is warned: %+v", v)
		}
		w.wantPast(w.ann, "private hi ok ok ok later")
		if got := w.texts(w.bo, 1, 0); got != "[[hi ok ok ok later]]" {
			t.Errorf("Bo has %s", got)
		}
	})
}

func TestTelegramsSpoilersStayHidden(t *testing.T) {
	alone(t, func(w *importWorld) {
		w.imports(w.ann, `{"messages": [{"date": "2024-01-13T09:00:00", "from": "Mum", "text": ["un", {"type": "spoiler", "text": "secret"}, "s (a)",
			{"type": "spoiler", "text": "|secret || secret\n\n secret|"}, {"type": "spoiler", "text": "secret"}, " 1", {"type": "strikethrough", "text": "00"}, "80"]}]}`, demes.NewImport{})
		if shown := richtext.Plain(w.texts(w.ann, 1, 1)); strings.Contains(shown, "secret") {
			t.Errorf("it shows %q", shown)
		}
		parts := richtext.Parse(w.texts(w.ann, 1, 1))[0].Children
		if !slices.ContainsFunc(parts, func(part demes.TextNode) bool { return part.Kind == demes.TextStruck }) {
			t.Errorf("nothing is struck in %+v", parts)
		}
	})
}
