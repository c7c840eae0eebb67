// Package desktop is what DeMes does on the user's desktop: it opens the browser, shows
// notifications, and has the system open invite links. It knows nothing of nodes or chats.
package desktop
