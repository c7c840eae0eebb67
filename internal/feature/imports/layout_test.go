package imports

import (
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/merge"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
)

func TestAnImportCannotTakeTheIDOfAnotherMessage(t *testing.T) {
	var sources []item
	for _, account := range []string{"liar", "ann"} {
		sources = append(sources, item{ImportView: demes.ImportView{By: &demes.Peer{Account: account}}})
	}
	outlineOf := func(text string, was parse.Ref) parse.Outline {
		one := merge.FingerprintOf(demes.ImportedMessage{Number: 1, Text: text, SentAt: time.Unix(0, 0)}, 0)
		return parse.Outline{Fingerprints: []merge.Fingerprint{one}, Was: []parse.Ref{was}, Origins: []parse.Origin{sources[1].origin()}}
	}
	b := newLayoutBuilder(sources)
	b.add(0, outlineOf("no", parse.Ref{Number: 1}))
	b.add(1, outlineOf("yes", parse.Ref{}))
	l := b.build()
	anns := demes.EventID{Device: sources[1].origin().Device(), Seq: 1}
	if offset, _ := l.offsetOf(anns); l.at(offset).source != 1 || l.idOf(l.at(1-offset)) == anns {
		t.Errorf("the rows are %+v", l.rows)
	}
}

func TestAnUnmergedImportShowsItsRepeatsOnceTheEarlierOneIsGone(t *testing.T) {
	first := item{ImportView: demes.ImportView{By: &demes.Peer{Account: "ann"}, Messages: 3}}
	later := item{ImportView: demes.ImportView{By: &demes.Peer{Account: "bo"}, Messages: 1}}
	later.manifest.Later = parse.Later{Extent: demes.ImportExtent{Messages: 4}, Repeats: []int{4}, Origins: []parse.Origin{first.origin()}}
	for _, sources := range [][]item{{first, later}, {later}} {
		if got := newLayoutBuilder(sources).build().length; got != 4 {
			t.Errorf("%d imports show %d messages, want 4", len(sources), got)
		}
	}
}
