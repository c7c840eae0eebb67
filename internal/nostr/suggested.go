package nostr

import (
	_ "embed"
	"strings"
)

//go:embed suggested.txt
var suggested string

// Suggested returns the URLs of the built-in relays, whose operators offer them to everybody for free.
func Suggested() []string {
	var urls []string
	for line := range strings.Lines(suggested) {
		if strings.HasPrefix(line, "wss://") {
			urls = append(urls, strings.TrimSpace(line))
		}
	}
	return urls
}
