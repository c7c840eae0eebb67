package cli

import (
	"strconv"
	"strings"

	"github.com/clipperhouse/uax29/v2/graphemes"

	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/daemon"
	"github.com/demes-chat/demes/internal/platform/desktop"
)

const (
	// maxLabel is how many characters of a title the tray's menu shows: a menu is as wide as its longest item.
	maxLabel = 40
	// maxCount is the highest number of unread messages that is shown, as in the page.
	maxCount = 99
)

// trayView puts what is unread into words.
func trayView(unread daemon.Unread, in desktop.Language) desktop.TrayView {
	view := desktop.TrayView{Tooltip: "DeMes", Unread: len(unread.Chats) > 0, Open: in.Translate("Open DeMes"), Quit: in.Translate("Quit")}
	total := 0
	for i, chat := range unread.Chats {
		total += chat.Count
		if i < desktop.MaxTrayChats {
			view.Chats = append(view.Chats, desktop.TrayChat{ID: chat.ID, Label: chatLabel(chat, in)})
		}
	}
	switch {
	case unread.Locked:
		view.Tooltip = in.Translate("DeMes is locked")
	case total > 0:
		view.Tooltip = in.Format("DeMes: {count} unread", desktop.Values{"count": countLabel(total)})
	}
	return view
}

func chatLabel(chat daemon.UnreadChat, in desktop.Language) string {
	title, characters := "", graphemes.FromString(console.Plain(chat.Title))
	for n := 0; characters.Next(); n++ {
		if n == maxLabel {
			title += "…"
			break
		}
		title += characters.Value()
	}
	if strings.ContainsFunc(title+in.Translate("Quit"), isRightToLeft) {
		title = isolated(title)
	}
	return title + " (" + countLabel(chat.Count) + ")"
}

func countLabel(count int) string {
	if count > maxCount {
		return strconv.Itoa(maxCount) + "+"
	}
	return strconv.Itoa(count)
}
