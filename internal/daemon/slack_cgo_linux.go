package daemon

// This does what slack_linux.go does. With cgo, Go cannot make a system call on all of its threads.
// So the call is made before Go starts, and all threads inherit the setting.

// #include <sys/prctl.h>
//
// __attribute__((constructor)) static void allow_slack(void) { prctl(PR_SET_TIMERSLACK, 1000000UL, 0UL, 0UL, 0UL); }
import "C"
