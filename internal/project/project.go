// Package project knows the version of this build of DeMes, and where it is published.
package project

// NextVersion is the version that this source is released as.
const NextVersion = "0.1.0"

// Home is the GitHub repository that has the releases and the manual, such as
// "https://github.com/OWNER/NAME". "go run ./release -home" sets it. It is empty in any other
// build, which then links to nothing.
var Home = ""

// WebApp is the address of the browser app, such as "https://chat.example.org/". The release sets it. It is empty in
// any other build, whose invitations then name none.
var WebApp = ""
