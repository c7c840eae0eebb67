package org.demes.app;

import android.os.Handler;
import android.os.Looper;
import org.demes.app.logic.Bridge;

/** Brings what the page has switched from the bridge's thread to the main one. */
final class Switches implements Bridge.Switches {
    private final Phone phone;
    private final Handler main = new Handler(Looper.getMainLooper());

    Switches(Phone phone) {
        this.phone = phone;
    }

    @Override
    public void setMicrophone(final boolean on) {
        main.post(new Runnable() {
            @Override
            public void run() {
                phone.shell.setMicrophone(on);
            }
        });
    }

    @Override
    public boolean eraseData() {
        return phone.eraseData();
    }

    @Override
    public void powerChosen() {
        main.post(new Runnable() {
            @Override
            public void run() {
                phone.powerChosen();
            }
        });
    }
}
