package org.demes.app;

import android.app.ActivityManager;
import android.content.Context;
import android.os.Build;
import android.os.Handler;
import android.os.Looper;
import android.util.Log;
import java.io.File;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.demes.app.logic.Failure;
import org.demes.app.logic.Flags;
import org.demes.app.logic.Line;
import org.demes.app.logic.Program;
import org.demes.app.logic.Shell;
import org.demes.app.logic.Supervisor;

/** Puts the parts together, once per process. It belongs to the main thread. */
final class Phone implements Shell.Device {
    static final String TAG = "DeMes";

    private static Phone only;

    final Shell shell;
    final Flags flags;
    final Notifications notifications;
    final Power power;
    private final Context context;
    private final Networks networks;
    private final Handler main = new Handler(Looper.getMainLooper());
    /** Null while the service does not run. */
    NodeService service;

    static Phone of(Context context) {
        if (only == null) only = new Phone(context.getApplicationContext());
        return only;
    }

    /** Has Android delete all data of the app, and end it. Any thread may call it. */
    boolean eraseData() {
        return context.getSystemService(ActivityManager.class).clearApplicationUserData();
    }

    private Phone(Context context) {
        this.context = context;
        File home = context.getNoBackupFilesDir();
        List<String> command = Arrays.asList(
            new File(context.getApplicationInfo().nativeLibraryDir, "libdemes.so").getPath(),
            "phone", "--data", new File(home, "profile").getPath(), "--device-name=" + Build.MODEL);
        Map<String, String> environment = new HashMap<>();
        environment.put("HOME", home.getPath());
        environment.put("TMPDIR", context.getCacheDir().getPath());
        environment.put("LANGUAGE", Locale.getDefault().getLanguage());
        Program program = new Supervisor(command, environment, new ToMainThread());
        shell = new Shell(program, this);
        flags = new Flags(new File(home, "shell"));
        notifications = new Notifications(context, flags);
        power = new Power(context, program, flags);
        networks = new Networks(context, program, power, main);
    }

    @Override
    public void started() {
        flags.set(Flags.Flag.WANTED, true);
        networks.start();
        power.start();
    }

    @Override
    public void stopped() {
        flags.set(Flags.Flag.WANTED, false);
        networks.stop();
        power.stop();
        if (service != null) service.end();
        notifications.clear();
    }

    @Override
    public void showState(Failure failure) {
        power.holdBriefly(); // for the next start, or for the first connections
        power.setFailing(failure != null);
        notifications.setFailure(failure);
        refresh();
    }

    @Override
    public void notify(String chat, String title, String text, boolean canReply, boolean silent) {
        power.holdBriefly(); // more may follow
        notifications.show(chat, title, text, canReply, silent);
    }

    @Override
    public void stayAwake() {
        power.holdBriefly();
    }

    @Override
    public void withdraw(String chat) {
        notifications.withdraw(chat);
    }

    @Override
    public void setAsleep(boolean asleep) {
        networks.hearMulticast(!asleep);
    }

    @Override
    public void keepMicrophone(boolean on) {
        MicrophoneService.keep(context, on);
    }

    /** Follows a change of Flag.STAYS_CONNECTED. */
    void powerChosen() {
        power.update();
        refresh();
    }

    /** Shows the service's notification again. */
    void refresh() {
        if (service != null) notifications.showRunning();
    }

    private final class ToMainThread implements Program.Listener {
        @Override
        public void heard(final Line line) {
            main.post(new Runnable() {
                @Override
                public void run() {
                    shell.heard(line);
                }
            });
        }

        @Override
        public void logged(String text) {
            Log.i(TAG, text);
        }

        @Override
        public void ended(final Failure failure) {
            main.post(new Runnable() {
                @Override
                public void run() {
                    shell.ended(failure);
                }
            });
        }

        @Override
        public void stopped() {
            main.post(new Runnable() {
                @Override
                public void run() {
                    shell.stopped();
                }
            });
        }
    }
}
