package node_test

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/view"
)

func TestAStarredAlbumCountsItsFiles(t *testing.T) {
	photo, video := demes.FileView{Type: "image/jpeg"}, demes.FileView{Type: "video/mp4"}
	for want, files := range map[string][]demes.FileView{
		"2 photos":            {photo, photo},
		"2 videos":            {video, video},
		"3 photos and videos": {photo, photo, video},
	} {
		if got := view.StarredHit(demes.MessageView{Text: "Sunday walk", Files: files}).Snippet; !strings.HasSuffix(got, want) {
			t.Errorf("the star reads %q, want it to end with %q", got, want)
		}
	}
}
