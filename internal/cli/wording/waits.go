package wording

import (
	"fmt"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/console"
)

// anyFileWaits reports whether a file of one of the messages waits for the given thing.
func anyFileWaits(messages []demes.MessageView, wait demes.FileWait) bool {
	return slices.ContainsFunc(messages, func(m demes.MessageView) bool { return HasFileWaiting(m, wait) })
}

// HasFileWaiting reports whether a file of a message waits for the given thing.
func HasFileWaiting(m demes.MessageView, wait demes.FileWait) bool {
	return slices.ContainsFunc(m.Files, func(f demes.FileView) bool { return f.Waits == wait })
}

// postingProgress says how far the files are that wait to be posted. There must be one.
func postingProgress(messages []demes.MessageView) string {
	var files []demes.FileView
	for _, m := range messages {
		files = append(files, m.Files...)
	}
	files = slices.DeleteFunc(files, func(f demes.FileView) bool { return f.Waits != demes.WaitsForPosting })
	furthest := slices.MaxFunc(files, func(a, b demes.FileView) int { return a.PostedPercent - b.PostedPercent })
	progress := fmt.Sprintf("the mailbox has %d%% of the file %s", furthest.PostedPercent, console.InQuotes(console.Plain(furthest.Name)))
	if len(files) > 1 {
		progress += fmt.Sprintf(", and %d more to come", len(files)-1)
	}
	return progress
}

var serverWaits = map[demes.ServerCopy]string{
	demes.ServerCopyWaiting:   "Goes to the server when you can connect",
	demes.ServerCopyUploading: "Uploading to the server. Keep DeMes open",
	demes.ServerCopyFull:      "The server is full. Others get this file only while a device that has it is online",
}

// FileWait says what a file waits for. It is empty if it waits for nothing.
func FileWait(f demes.FileView) string {
	when := "when a device that has it can connect"
	if f.WaitsFor != nil {
		when = "when you and " + f.WaitsFor.Name + " can connect"
	}
	switch {
	case serverWaits[f.Server] != "":
		return serverWaits[f.Server]
	case f.Waits == "":
		return ""
	case f.Waits == demes.WaitsForPosting:
		return "Not sent yet. Keep DeMes open"
	case f.Waits == demes.WaitsForTomorrow:
		return "Goes out tomorrow: today's limit for the mailbox is reached"
	case f.Waits == demes.WaitsForLater:
		return "Goes out in a few days: other files use up the daily limit for the mailbox"
	case f.Waits == demes.WaitsForMailbox:
		return "Arrives by mailbox, or " + when
	case f.Server == demes.ServerCopyStored:
		return "Stored on the server"
	case f.Here:
		return "Too large for the mailbox: follows in full when you can connect"
	}
	return "Arrives " + when
}

// LargeFiles says what becomes of the sent photos that the mailbox does not carry in full. It is empty if there are none.
func LargeFiles(files []demes.FileView) string {
	const follow = "Large files follow in full when you can connect. "
	var withoutCopy []string
	anyCopy := false
	for _, f := range files {
		switch {
		case f.Waits != demes.WaitsForConnection:
		case f.Reduced != nil:
			anyCopy = true
		case strings.HasPrefix(f.Type, "image/"):
			withoutCopy = append(withoutCopy, console.InQuotes(console.Plain(f.Name)))
		}
	}
	switch {
	case len(withoutCopy) > 0:
		return follow + "There is no smaller copy of " + someNames(withoutCopy) + " for the mailbox."
	case anyCopy:
		return follow + "Until then, a photo arrives as a smaller copy."
	}
	return ""
}

// LeftOut says who does not get a file of some size by mail. It is empty if everybody who is offline does. isForGood is
// set if one of them uses a browser in a chat without a server, and so never gets it.
func LeftOut(chat demes.ChatView, size int64) (words string, isForGood bool) {
	var browsers, others, sentences []string
	for _, m := range chat.Members {
		switch {
		case m.MailLimit == 0 || size <= m.MailLimit:
		case m.Browser && !m.Linkable:
			browsers = append(browsers, m.Name)
		default:
			others = append(others, m.Name)
		}
	}
	if len(browsers) > 0 {
		sentences = append(sentences, "It will not reach "+someNames(browsers)+" in a browser.")
	}
	hasKeeper := slices.ContainsFunc(chat.Members, func(m demes.MemberView) bool { return m.Keeper && m.Online })
	if len(others) > 0 && hasKeeper {
		sentences = append(sentences, "It reaches "+someNames(others)+" through the server, once that has it.")
	} else if len(others) > 0 {
		sentences = append(sentences, "It reaches "+someNames(others)+" only when you can connect.")
	}
	return strings.Join(sentences, " "), len(browsers) > 0
}

// CutOff names the members whom only the chat's mailbox reaches. It is empty if there are none.
func CutOff(chat demes.ChatView) string {
	var names []string
	for _, m := range chat.Members {
		if m.MailLimit > 0 && (m.Browser || m.Unreachable) {
			names = append(names, m.Name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return someNames(names)
}

// someNames joins the first distinct names, and counts the rest.
func someNames(names []string) string {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) > maxNames {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNames], ", "), len(names)-maxNames)
	}
	return listNames(names)
}

// PreviewHint says how to save what has arrived of a picture whose original is missing. It is empty if nothing has.
func PreviewHint(f demes.FileView) string {
	switch {
	case f.Here:
	case f.Reduced != nil && f.Reduced.Here:
		return "A copy of up to 2 megapixels has arrived. To save it: demes file save --preview FILE"
	case len(f.Preview) > 0:
		return "To save its preview: demes file save --preview FILE"
	}
	return ""
}
