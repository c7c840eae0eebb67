package api

import (
	"net/url"
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes"
)

func TestMessagesAreFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := newTestServer(t)
		chat := started(t, s)
		carriedOut(t, s, ask{method: "POST", path: "chats/" + chat + "/messages", body: `{"text":"dinner at \"eight\""}`}, nil)
		var found hitList
		want(t, s, 200, ask{path: "search?q=" + url.QueryEscape(`"eight"`) + "&chat=" + chat + "&since=1999-01-01T00:00:00Z&limit=5"}, &found)
		if len(found.Hits) != 1 || found.Hits[0].Chat != chat || found.Hits[0].Message == "" || found.Hits[0].Snippet == "" {
			t.Errorf("found %+v", found.Hits)
		}
		want(t, s, 200, ask{path: "search?q=nothing"}, &found)
		if found.Hits == nil || len(found.Hits) != 0 {
			t.Errorf("found %+v, want an empty list", found.Hits)
		}
		refused(t, s, 404, demes.CodeUnknownChat, ask{path: "search?q=a&chat=x"})
		refused(t, s, 400, demes.CodeBadInput, ask{path: "search?q=a&since=yesterday"})
	})
}
