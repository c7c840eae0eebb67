// Package desktop is what DeMes does on the user's desktop: its window, its icon in the tray,
// notifications, starting with the computer, and having the system open invite links. It knows
// nothing of nodes or chats.
//
// Each job has a file, and one beside it for each system that does it in its own way.
package desktop
