package test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/lab/group"
)

// TestTheFourthReleaseShowsAPhotoWithAReducedCopy has it read past the file letter, and fetch the original later.
func TestTheFourthReleaseShowsAPhotoWithAReducedCopy(t *testing.T) {
	fourth := released(t, compat.All()[3])
	t.Parallel()
	url := oneRelay(t)
	g := newGroup(t)
	ann, old := agrees(g.Add(localMailboxes)), agrees(g.AddWith(fourth, localMailboxes))
	founds(g, ann)
	opensMailbox(g, ann, url)
	old.Join(ann.Invite())
	g.UntilEqual()
	leaves(old)
	photo := filepath.Join(t.TempDir(), "pond.jpg")
	if err := os.WriteFile(photo, noisyJPEG(t, 1200, 900), 0o600); err != nil {
		t.Fatal(err)
	}
	untilPhoto := func(n *group.Node, what string, is func(demes.FileView) bool) {
		sees(g, n, what, func(v demes.ChatView) bool {
			settled, unsettled, _, err := n.Log(v.ID)
			all := append(settled, unsettled...)
			return err == nil && len(all) > 0 && is(all[0].Files[0])
		})
	}

	cli(t, ann, "send", "--file", photo, "The pond")
	untilPhoto(ann, "that the copy is posted", func(f demes.FileView) bool { return f.Reduced != nil && f.Waits == demes.WaitsForConnection })
	ann.Send("After the file")
	untilMailed(g, ann)
	leaves(ann)

	old.Start(localMailboxes)
	untilShows(g, old, []string{"The pond", "After the file"})
	untilPhoto(old, "only the preview", func(f demes.FileView) bool { return !f.Here && len(f.Preview) > 0 })
	ann.Start(localMailboxes)
	untilPhoto(old, "the original", func(f demes.FileView) bool { return f.Here })
}

// TestTheFifthReleaseGetsFilesOfOneLetter has it join by mail, so that only its letters tell its release.
func TestTheFifthReleaseGetsFilesOfOneLetter(t *testing.T) {
	fifth := released(t, compat.All()[4])
	t.Parallel()
	g := newGroup(t)
	ann, old := agrees(g.Add(localMailboxes)), agrees(g.AddWith(fifth, localMailboxes))
	founds(g, ann)
	opensMailbox(g, ann, oneRelay(t))
	cut(ann, old)
	cut(old, ann)
	old.Must("POST", "/joins", map[string]string{"link": ann.Invite()}, nil)
	sees(g, ann, "the guest's lower limit", func(v demes.ChatView) bool {
		return slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.MailLimit == demes.MaxMailedFile })
	})
	for _, size := range []int{demes.MaxMailedFile + 1, demes.MaxMailedFile} {
		path := filepath.Join(t.TempDir(), "ticket.bin")
		if err := os.WriteFile(path, make([]byte, size), 0o600); err != nil {
			t.Fatal(err)
		}
		cli(t, ann, "send", "--file", path)
	}
	sees(g, ann, "that only the smaller file has arrived", func(v demes.ChatView) bool {
		sent, _, _, err := ann.Log(v.ID)
		return err == nil && len(sent) == 2 && sent[0].Files[0].Waits == demes.WaitsForConnection && sent[1].Files[0].Copies == 2
	})
}
