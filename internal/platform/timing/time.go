package timing

// Wall is a time of the wall clock, in Unix ms. It can be stored, and can jump. 0 means never.
type Wall int64

// Mono is a time of the monotonic clock, in ms. It means nothing after a restart. 0 means never.
type Mono int64
