package metadata

import (
	"cmp"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
)

// View is the settled metadata with the unsettled changes applied.
type View struct {
	Title string // empty: nobody has changed it
	board map[part]posting
}

// With returns a copy of the chat's metadata with the given uncommitted changes applied. The caller has checked
// that their authors were authorized.
func (md *Metadata) With(unsettled []feature.Change) View {
	v := View{Title: md.title.Text, board: maps.Clone(md.board)}
	if md.lobbyWebApp != nil {
		v.board[partWebApp] = posting{part: partWebApp, change: md.lobbyWebApp}
	}
	for _, c := range unsettled {
		if says := c.Says.GetBoard(); says == nil {
			v.Title = cmp.Or(c.Says.GetTitle(), v.Title)
		} else if posted := newPosting(c.Event, c.Event.Plain, says, 0); posted.part != "" {
			v.board[posted.part] = posted
		}
	}
	return v
}

// Show copies the description, the pictures, the browser app's address and the replaced chat into the chat's UI form v.
func (mv View) Show(v *demes.ChatView) {
	v.Description, v.Picture = mv.board[partDescription].change.GetDescription(), mv.board[partPicture].picture
	v.WebApp, _ = mv.WebApp()
	v.Anew = mv.anew()
	for i, m := range v.Members {
		if !m.Keeper && len(mv.board) > 0 {
			v.Members[i].Picture = mv.board[part(portraitPrefix+m.Account)].picture
		}
	}
}

// Picture returns the image data of the chat picture or profile picture with this ID, or nil if there is none.
func (mv View) Picture(id string) []byte {
	for _, posted := range mv.board {
		if posted.picture == id {
			return slices.Concat(posted.change.GetPicture(), posted.change.GetPortrait().GetPicture())
		}
	}
	return nil
}

// AdminsPost reports whether only admins may post once the unsettled changes settle. inForce is the settled value.
func (mv View) AdminsPost(inForce bool) bool {
	if posted, is := mv.board[partAdminsPost]; is && posted.proof.GetIndex() == 0 {
		return posted.change.GetAdminsPost()
	}
	return inForce
}
