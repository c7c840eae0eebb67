package store

import (
	"embed"
	"fmt"
	"log/slog"
	"strconv"

	"github.com/demes-chat/demes/internal/platform/datadir"
)

// schemaFiles holds the schema migrations: schema/n.sql migrates from format n-1 to n. Released migrations never
// change.
//
//go:embed schema/*.sql
var schemaFiles embed.FS

// formats is the number of migrations, and thus the format that this program writes. It versions everything in a
// profile: the rows, the values of chats and of the profile, the redo log and the files. A change that an older
// program would misread needs a new migration, even if it is empty (CONTRIBUTING.md).
const formats = 7

// rewrites holds the parts of migrations that SQL cannot express, by format. Each runs after the SQL of its
// format.
var rewrites = map[int]func(*conn, *slog.Logger) error{2: (*conn).joinGenerations}

// applicationID marks the database as one of DeMes ("DeMe").
const applicationID = 0x44654d65

// schemaStep returns the SQL that migrates the database from schema version format-1 to format.
func schemaStep(format int) (string, error) {
	text, err := schemaFiles.ReadFile("schema/" + strconv.Itoa(format) + ".sql")
	return string(text), err
}

// checkFormat returns the database's schema version, without writing. known is the newest version that this
// program supports. It fails if the database is newer, or belongs to another application.
func (c *conn) checkFormat(known int) (format int, err error) {
	if format, err = c.pragma("user_version"); err != nil {
		return 0, err
	}
	if format > known {
		return format, newerFormatError(format, known)
	}
	id, err := c.pragma("application_id")
	if err == nil && format > 0 && id != applicationID {
		err = datadir.Damaged("its database is not one of DeMes", nil)
	}
	return format, err
}

// migrate upgrades the database schema from fromVersion to toVersion. It uses one transaction, so that an error
// leaves the database unchanged. The callback returns the SQL that upgrades the schema to a given version.
func (c *conn) migrate(fromVersion, toVersion int, step func(int) (string, error), log *slog.Logger) error {
	if fromVersion == toVersion {
		return nil
	}
	return c.transact("BEGIN IMMEDIATE", func() error {
		for next := fromVersion + 1; next <= toVersion; next++ {
			text, err := step(next)
			if err != nil {
				return fmt.Errorf("find schema %d: %w", next, err)
			}
			err = c.db.Exec(text)
			if rewrite := rewrites[next]; err == nil && rewrite != nil {
				err = rewrite(c, log)
			}
			if err != nil {
				return fmt.Errorf("migrate to format %d: %w", next, err)
			}
		}
		return c.db.Exec(fmt.Sprintf("PRAGMA user_version = %d; PRAGMA application_id = %d", toVersion, applicationID))
	})
}
